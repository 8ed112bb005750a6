package segment

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Run is a range of consecutive sequence numbers of one publisher. Its times are Unix nanoseconds, by the running peer's clock.
type Run struct {
	First, Last    uint64
	Before         int64 // the latest possible publication time of the message before First
	Oldest, Newest int64
}

// Has reports whether a message is in the run.
func (r *Run) Has(seq uint64) bool { return r.First <= seq && seq <= r.Last }

// Count returns the number of messages in the run.
func (r *Run) Count() uint64 { return r.Last - r.First + 1 }

// join merges other into r. It returns false, and changes nothing, if there is a gap between the two runs.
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

// joinRuns sorts runs in place, and merges those that overlap or are adjacent.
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

// Extent lists the messages in the synced part of a segment. It is immutable, so any goroutine may use it.
type Extent struct {
	File
	Parts  []Part // sorted by origin
	Weight int64  // how many bytes the segment counts toward the size limit
	Unread bool   // the extent was loaded from an index file, without reading the segment's records

	id     segmentID
	dating dating
	table  *table   // nil if the table is only in the index file
	at     sections // the offsets of the sections in the index file
	keys   [keyKinds]int

	// since is the expiry cutoff that applied when the segment was scanned. Parts omits the older messages, and readers must
	// skip their records. Another segment may have a copy of such a message with a more accurate timestamp.
	since int64

	savedHeld time.Duration // the largest Part.savedHeld

	unreadable bool // part of the segment could not be read; a later read may succeed
}

// Part lists the messages of one origin in one segment.
type Part struct {
	Origin wire.Origin
	Name   string
	Runs   []Run // sorted; no two runs overlap or are adjacent
	In     *Extent

	Local bool          // the messages entered the mesh at this peer, so restarts may move their timestamps (hold.go)
	Held  time.Duration // the largest amount by which restarts have moved a message's timestamp forward

	index     int           // the index of this part in In.Parts
	saved     []Run         // Runs with the timestamps as saved, before later restarts moved them
	savedHeld time.Duration // Held as saved, before later restarts added to it
}

// AddTo appends each part of x to its origin's list in parts.
func (x *Extent) AddTo(parts map[wire.Origin][]*Part) {
	for i := range x.Parts {
		part := &x.Parts[i]
		parts[part.Origin] = append(parts[part.Origin], part)
	}
}

// times returns the publication times of the oldest and the newest message in x.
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

// adopt finishes a new Extent, and returns it. It points each part back to x, and computes the part's Runs and Held from their
// saved values.
func (x *Extent) adopt() *Extent {
	for i := range x.Parts {
		x.Parts[i].In = x
		x.Parts[i].index = i
		x.Parts[i].hold()
		x.savedHeld = max(x.savedHeld, x.Parts[i].savedHeld)
	}
	return x
}

// table is the index of a segment. It says which block each message is in.
type table struct {
	blocks []block
	runs   [][]blockRun // one list for each element of Extent.Parts
	topics []bloom      // one filter for each block
	keyed  []keyedRecord
}

// block is a byte range of a segment that is read as a unit. It contains only whole records.
type block struct{ from, to int64 }

// blockRun is a range of consecutive messages that are all in one block of a segment.
type blockRun struct {
	Run
	block int
}

// keyKinds is the number of kinds of idempotency keys. Kind 0 is set by a sender. Kind 1 is set by an import, and starts with a
// zero byte.
const keyKinds = 2

// keyedRecord is the byte range of a message that has an idempotency key.
type keyedRecord struct {
	block
	kind int
}

// dating converts the timestamps stored in one segment to the running peer's clock. It corrects for wall clocks that were
// wrong.
type dating struct {
	shift int64
	now   int64  // a timestamp later than now came from a wrong clock
	end   int64  // replaces a timestamp that is later than now
	limit int64  // the upper bound on all converted times
	holds []hold // the downtimes by which to move unacknowledged messages forward after the conversion
}

// shifted returns a dating that adds by to every timestamp, and corrects nothing else.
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
