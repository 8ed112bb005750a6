package segment

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Run is consecutive messages of one origin. Its times are the core's, in nanoseconds since 1970.
type Run struct {
	First, Last    uint64
	Before         int64 // when the message before the first was published, at the latest
	Oldest, Newest int64
}

// Has reports whether a message is in the run.
func (r *Run) Has(seq uint64) bool { return r.First <= seq && seq <= r.Last }

// Count is how many messages it has.
func (r *Run) Count() uint64 { return r.Last - r.First + 1 }

// join adds another run, and reports false if there are messages between the two.
func (r *Run) join(other Run) bool {
	if other.First > r.Last+1 || r.First > other.Last+1 {
		return false
	}
	if other.First < r.First {
		r.First = other.First
		r.Before = other.Before
	}
	r.Last = max(r.Last, other.Last)
	r.Oldest = min(r.Oldest, other.Oldest)
	r.Newest = max(r.Newest, other.Newest)
	return true
}

// joinRuns sorts runs in place, and joins those that touch.
func joinRuns(runs []Run) []Run {
	slices.SortFunc(runs, func(a, b Run) int { return cmp.Compare(a.First, b.First) })
	joined := runs[:0]
	for _, r := range runs {
		if len(joined) == 0 || !joined[len(joined)-1].join(r) {
			joined = append(joined, r)
		}
	}
	return joined
}

// Extent says which messages the synced part of a segment has. It never changes, so any goroutine may use it.
type Extent struct {
	File
	Parts  []Part // sorted by origin
	Weight int64  // what it counts toward the limit of bytes
	Unread bool   // it comes from an index, and this run has not seen the records

	id     segmentID
	dating dating
	table  *table   // nil if that is in the index file
	at     sections // of that file
	keys   [keyKinds]int

	since int64 // older messages had expired when the segment was read. They are in no part, and another copy may have a better date

	unreadable bool // the disk has refused some of it, and may give it later
}

// Part is what one segment has of one origin.
type Part struct {
	Origin wire.Origin
	Name   string
	Runs   []Run // sorted, with gaps between them
	In     *Extent

	Local bool          // its records are local, so holds concern it
	Held  time.Duration // the most by which one of its dates is later than the best guess

	index     int           // in In.Parts
	saved     []Run         // Runs without the holds of later runs
	savedHeld time.Duration // Held without those holds
}

// AddTo adds its parts to those of their origins.
func (x *Extent) AddTo(parts map[wire.Origin][]*Part) {
	for i := range x.Parts {
		part := &x.Parts[i]
		parts[part.Origin] = append(parts[part.Origin], part)
	}
}

// times are those of the oldest and the newest message.
func (x *Extent) times() (oldest, newest int64) {
	oldest, newest = math.MaxInt64, math.MinInt64
	for i := range x.Parts {
		for _, r := range x.Parts[i].Runs {
			oldest = min(oldest, r.Oldest)
			newest = max(newest, r.Newest)
		}
	}
	return oldest, newest
}

// adopt makes x the owner of its parts, and dates them.
func (x *Extent) adopt() *Extent {
	for i := range x.Parts {
		x.Parts[i].In = x
		x.Parts[i].index = i
		x.Parts[i].hold()
	}
	return x
}

// table says where in a segment the messages lie.
type table struct {
	blocks []block
	runs   [][]blockRun // of each part
	topics []bloom      // of each block
	keyed  []keyedRecord
}

// block is the piece of a segment that is read at once. It holds whole records.
type block struct{ from, to int64 }

// blockRun is a run within one block.
type blockRun struct {
	Run
	block int
}

// keyKinds are two: the ids of senders, and those of imports, which begin with a zero byte.
const keyKinds = 2

// keyedRecord is where a message with an id lies.
type keyedRecord struct {
	block
	kind int
}

// dating turns the saved times of one segment into the core's.
type dating struct {
	shift int64
	now   int64  // a later time is that of a wrong clock,
	end   int64  // and becomes this one
	limit int64  // no time is later
	holds []hold // these move the dates of local messages afterward
}

// shifted is the dating that believes every time.
func shifted(by time.Duration) dating {
	return dating{shift: int64(by), now: math.MaxInt64, limit: math.MaxInt64}
}

func (d dating) of(e encoded) int64 {
	at := e.nanos() + d.shift
	if at > d.now {
		at = d.end
	}
	return min(at, d.limit)
}
