package segment

import (
	"maps"
	"math"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// indexer builds the Extent of a segment. The segment's messages must be added in file order.
type indexer struct {
	blockBytes int64
	topics     bloom // the topics in the open block
	open       block // the block that is being filled; zero while it has no message

	table   table // table.runs is not set here; the runs are kept in origins
	origins map[wire.Origin]*indexedOrigin
	latest  *indexedOrigin
}

type indexedOrigin struct {
	origin wire.Origin
	name   string
	runs   []blockRun
	local  bool          // Record.Local is set in at least one of the origin's records
	held   time.Duration // the largest Record.Held
}

func newIndexer(blockBytes int) *indexer {
	return &indexer{blockBytes: int64(blockBytes), topics: newBloom(blockBytes), origins: map[wire.Origin]*indexedOrigin{}}
}

// indexedMessage is what the index needs of a Record.
type indexedMessage struct {
	origin wire.Origin
	name   string
	run    Run // contains only this message
	key    string
	local  bool
	held   time.Duration
	body   []byte
}

// add indexes the message r, whose record is in the byte range at. It reports whether the message completed a block.
func (x *indexer) add(r *Record, at block) bool {
	return x.addMessage(&indexedMessage{r.Origin, r.Name, runOf(r), r.Key, r.Local, r.Held, r.Body}, at)
}

// addMessage is add for a caller that has no whole Record.
func (x *indexer) addMessage(m *indexedMessage, at block) bool {
	// Start a new block after a long stretch of damage, so that readers do not have to read that stretch.
	if x.open.to > 0 && at.from-x.open.to > x.blockBytes {
		x.endBlock()
	}
	if x.open.to == 0 {
		x.open.from = at.from
	}
	x.open.to = at.to
	x.topics.addTopicOf(m.body)
	if m.key != "" {
		x.table.keyed = append(x.table.keyed, keyedRecord{at, keyKind(m.key)})
	}

	o := x.originOf(m)
	o.local = o.local || m.local
	o.held = max(o.held, m.held)
	open := len(x.table.blocks)
	if last := len(o.runs) - 1; last < 0 || o.runs[last].block != open || !o.runs[last].join(m.run) {
		o.runs = append(o.runs, blockRun{m.run, open})
	}
	if x.open.to-x.open.from < x.blockBytes {
		return false
	}
	x.endBlock()
	return true
}

func keyKind(key string) int {
	if key[0] == 0 {
		return 1
	}
	return 0
}

// runOf returns a Run that contains only the message r.
func runOf(r *Record) Run {
	at := r.Published.UnixNano()
	return Run{First: r.Seq, Last: r.Seq, Before: min(r.Before.UnixNano(), at), Oldest: at, Newest: at}
}

func (x *indexer) originOf(m *indexedMessage) *indexedOrigin {
	if x.latest == nil || x.latest.origin != m.origin {
		x.latest = x.origins[m.origin]
	}
	if x.latest == nil {
		x.latest = &indexedOrigin{origin: m.origin, name: m.name}
		x.origins[m.origin] = x.latest
	}
	return x.latest
}

func (x *indexer) endBlock() {
	if x.open.to > 0 {
		x.table.blocks = append(x.table.blocks, x.open)
		x.table.topics = append(x.table.topics, x.topics.take())
		x.open = block{}
	}
}

// extent closes the open block, and returns an Extent of all messages added so far. More messages may be added afterward.
func (x *indexer) extent(s *Segment, size int64, d dating) *Extent {
	x.endBlock()
	made := &Extent{File: File{s.Name, size}, Weight: s.weight, id: s.id, dating: d, since: math.MinInt64, table: new(x.table)}
	for _, origin := range slices.Sorted(maps.Keys(x.origins)) {
		o := x.origins[origin]
		runs := make([]Run, len(o.runs))
		for i := range runs {
			runs[i] = o.runs[i].Run
		}
		made.Parts = append(made.Parts, Part{Origin: origin, Name: o.name, Local: o.local, saved: slices.Clone(joinRuns(runs)), savedHeld: o.held})
		made.table.runs = append(made.table.runs, o.runs)
	}
	for _, k := range x.table.keyed {
		made.keys[k.kind]++
	}
	return made.adopt()
}
