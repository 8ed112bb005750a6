package segment

import (
	"maps"
	"math"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// indexer makes the extent of a segment from its messages, in the order of the file.
type indexer struct {
	blockBytes int64
	topics     bloom // of the open block
	open       block // zero while it has no message

	table   table // without its runs
	origins map[wire.Origin]*indexedOrigin
	latest  *indexedOrigin
}

type indexedOrigin struct {
	origin wire.Origin
	name   string
	runs   []blockRun
	local  bool          // one of its records is local
	held   time.Duration // the largest Record.Held
}

func newIndexer(blockBytes int) *indexer {
	return &indexer{blockBytes: int64(blockBytes), topics: newBloom(blockBytes), origins: map[wire.Origin]*indexedOrigin{}}
}

// add takes the message that lies at a place. It reports whether that has ended a block.
func (x *indexer) add(r *Record, at block) bool {
	if x.open.to > 0 && at.from-x.open.to > x.blockBytes { // no reader should have to read a long stretch of damage
		x.endBlock()
	}
	if x.open.to == 0 {
		x.open.from = at.from
	}
	x.open.to = at.to
	x.topics.addTopicOf(r.Body)
	if r.Key != "" {
		x.table.keyed = append(x.table.keyed, keyedRecord{at, keyKind(r.Key)})
	}

	o := x.originOf(r)
	o.local = o.local || r.Local
	o.held = max(o.held, r.Held)
	run := blockRun{runOf(r), len(x.table.blocks)}
	if last := len(o.runs) - 1; last < 0 || o.runs[last].block != run.block || !o.runs[last].join(run.Run) {
		o.runs = append(o.runs, run)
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

// runOf is the run of one message.
func runOf(r *Record) Run {
	at := r.Published.UnixNano()
	return Run{First: r.Seq, Last: r.Seq, Before: min(r.Before.UnixNano(), at), Oldest: at, Newest: at}
}

func (x *indexer) originOf(r *Record) *indexedOrigin {
	if x.latest == nil || x.latest.origin != r.Origin {
		x.latest = x.origins[r.Origin]
	}
	if x.latest == nil {
		x.latest = &indexedOrigin{origin: r.Origin, name: r.Name}
		x.origins[r.Origin] = x.latest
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

// extent ends the open block, and returns all that was added. More may follow.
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
