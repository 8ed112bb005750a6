package segment

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// A page is the next messages of some origins. The pager takes the block with the oldest message that is wanted, and gives all of
// that block that comes next, by time. So each block is read about once, however the origins are mixed in the files.

// Want is consecutive messages of one origin, all of which its stock has.
type Want struct {
	Stock    Stock
	From, To uint64 // in the direction of the query
	Since    int64  // messages are passed over until one is no older than this

	// Ends is when the last message of the origin was published. Later ones of other origins wait for that, which keeps the runs of
	// a machine in order. Continues says that it lies beyond To.
	Ends      int64
	Continues bool
}

// Query asks for a page.
type Query struct {
	Wants    []Want
	Backward bool          // the newest first. No time counts then
	Filters  []wire.Filter // blocks without a match are passed over, unless this is nil
	Horizon  int64         // later messages wait
	Until    int64         // an origin ends before its first message that is later by the best guess
}

// Sink takes a page. Of each want it is told of the numbers in their order, and without a gap.
type Sink interface {
	// Expect says how many messages may follow, and the bytes of their bodies.
	Expect(messages, bytes int)
	// Message takes a record, which is lent. It is early if older ones of other origins are still to come.
	Message(want int, r *Record, early bool)
	// Pass takes messages that are all older than Since, or of which none is older and none matches.
	Pass(want int, r Run)
	// Stop says that the next message is later than Until. Before is as in a Run, if that message begins one.
	Stop(want int, seq uint64, before int64)
	// Full reports whether the page should end.
	Full() bool
}

// Outcome is how a page has ended.
type Outcome struct {
	Next int64   // no message that is left is older
	Bad  *Extent // it, or its index, does not have what it says: see Recheck
}

const (
	// pageReads bounds the blocks and tables that are read for one page, so that a search for a rare topic lets other readers in.
	pageReads = 32
	// cachedTables is how many tables a pager keeps: those of a few readers.
	cachedTables = 4
)

// Pager reads pages. It belongs to one goroutine, and shares nothing with the saver.
type Pager struct {
	folder  folder
	indexes Disk
	tables  []cachedTable // the oldest first
	records []Record      // of the block at hand
	ready   []readyRecord

	// Of the page at hand.
	query     *Query
	sink      Sink
	cursors   []cursor
	byOrigin  map[wire.Origin]*cursor
	prefixes  []uint64
	selective bool
	reads     int
	gave      bool // something that is no older than its Since
}

type cachedTable struct {
	of *Extent
	*table
}

// cursor is what is left of a want. Backward, its times are negated.
type cursor struct {
	Want
	index int
	done  bool
	at    int64 // its next message is no older
	part  *Part // that has it,
	run   Run   // in this run
	found []int // its records in the block at hand
}

// readyRecord is one that comes next, once its time has come.
type readyRecord struct {
	at             int64
	cursor, record int32
	rank           int32
}

// NewPager returns a pager for a folder and its indexes. It only reads them.
func NewPager(disk, indexes Disk) *Pager {
	return &Pager{folder: folder{scanner: scanner{disk: disk}}, indexes: indexes, byOrigin: map[wire.Origin]*cursor{}}
}

// Page gives a sink what comes next. That is nothing only if all is later than the horizon, or an extent is bad.
func (p *Pager) Page(q *Query, sink Sink) Outcome {
	p.begin(q, sink)
	defer p.end()
	for {
		c, horizon := p.oldest()
		switch {
		case c == nil:
			return Outcome{Next: math.MaxInt64}
		case c.at > horizon, p.gave && (sink.Full() || p.reads >= pageReads):
			return Outcome{Next: c.at}
		}
		if x := c.part.In; !p.step(c) {
			return Outcome{Next: c.at, Bad: x}
		}
	}
}

func (p *Pager) begin(q *Query, sink Sink) {
	p.query = q
	p.sink = sink
	p.reads = 0
	p.gave = false
	p.prefixes = p.prefixes[:0]
	p.selective = q.Filters != nil
	for _, f := range q.Filters {
		hash, ok := prefixHash(f)
		p.prefixes = append(p.prefixes, hash)
		p.selective = p.selective && ok
	}
	p.cursors = slices.Grow(p.cursors[:0], len(q.Wants))[:len(q.Wants)]
	for i, w := range q.Wants {
		c := &p.cursors[i]
		*c = cursor{Want: w, index: i, at: math.MinInt64, found: c.found[:0]}
		p.locate(c)
		p.byOrigin[c.part.Origin] = c
		for !c.done && c.run.Newest < c.Since {
			p.pass(c, c.run)
		}
	}
}

// end lets go of all that is the caller's.
func (p *Pager) end() {
	p.query = nil
	p.sink = nil
	clear(p.byOrigin)
	for i := range p.cursors {
		p.cursors[i] = cursor{found: p.cursors[i].found}
	}
}

// oldest returns the cursor whose turn it is, and the time beyond which all wait for messages that are not in the files.
func (p *Pager) oldest() (oldest *cursor, horizon int64) {
	horizon = p.query.Horizon
	for i := range p.cursors {
		switch c := &p.cursors[i]; {
		case !c.done && (oldest == nil || c.at < oldest.at):
			oldest = c
		case c.done && c.Continues:
			horizon = min(horizon, c.Ends)
		}
	}
	return oldest, horizon
}

// locate finds the segment with the next message.
func (p *Pager) locate(c *cursor) {
	if !c.run.Has(c.From) {
		c.part, c.run = c.Stock.find(c.From)
		c.at = p.timeOf(c, c.at, c.run, c.part.Held)
	}
}

// timeOf is when a run begins for a cursor that has come to a time. Saved times may go back a little. Forward, it is the best guess,
// for a run that was held by so much at most.
func (p *Pager) timeOf(c *cursor, reached int64, r Run, held time.Duration) int64 {
	if p.query.Backward {
		return max(reached, -r.Newest)
	}
	return min(max(reached, r.Oldest-int64(held)), c.Ends)
}

// after is the number that follows another.
func (p *Pager) after(seq uint64) uint64 {
	if p.query.Backward {
		return seq - 1
	}
	return seq + 1
}

// moveBehind moves a cursor behind a message.
func (p *Pager) moveBehind(c *cursor, seq uint64, published int64) {
	if published >= c.Since {
		c.Since = math.MinInt64
		p.gave = true
	}
	c.From = p.after(seq)
	c.done = seq == c.To
	if !c.done {
		p.locate(c)
	}
}

// pass passes over the rest of a run.
func (p *Pager) pass(c *cursor, r Run) {
	r.First = max(r.First, min(c.From, c.To))
	r.Last = min(r.Last, max(c.From, c.To))
	p.sink.Pass(c.index, r)
	if p.query.Backward {
		p.moveBehind(c, r.First, r.Newest)
	} else {
		p.moveBehind(c, r.Last, r.Newest)
	}
}

func (p *Pager) stop(c *cursor) {
	p.sink.Stop(c.index, c.From, c.run.Before)
	p.gave = true
	c.done = true
	c.Continues = false
}

// step moves a cursor within its segment, or finds that its next message is later than it seemed. It reports false for damage.
func (p *Pager) step(c *cursor) bool {
	if c.run.Oldest-int64(c.part.Held) > p.query.Until {
		p.stop(c)
		return true
	}
	part, began := c.part, c.at
	t := p.table(part.In)
	if t == nil {
		return false
	}
	runs := t.runs[part.index]
	for !c.done && c.part == part {
		i := slices.IndexFunc(runs, func(r blockRun) bool { return r.Has(c.From) })
		if i < 0 {
			return false
		}
		r := blockRun{part.holdRun(runs[i].Run), runs[i].block}
		if r.Newest < c.Since || r.Oldest >= c.Since && r.Newest <= p.query.Until && !p.mayMatch(t, r.block) {
			p.pass(c, r.Run)
			continue
		}
		c.at = p.timeOf(c, c.at, r.Run, part.Held)
		return c.at > began || p.read(c, t.blocks[r.block])
	}
	return true
}

func (p *Pager) mayMatch(t *table, block int) bool {
	return !p.selective || slices.ContainsFunc(p.prefixes, t.topics[block].mayHave)
}

// table is that of a segment; nil if its index is damaged.
func (p *Pager) table(x *Extent) *table {
	for _, t := range p.tables {
		if t.of == x && (t.topics != nil || !p.selective) {
			return t.table
		}
	}
	p.reads++
	t, err := x.readTable(p.indexes, p.selective)
	if err != nil {
		return nil
	}
	if len(p.tables) == cachedTables {
		p.tables = slices.Delete(p.tables, 0, 1)
	}
	p.tables = append(p.tables, cachedTable{x, t})
	return t
}

// read gives all that comes next in a block. It reports false if the next message of c is not in it.
func (p *Pager) read(c *cursor, b block) bool {
	p.reads++
	p.gather(c.part.In, b)
	p.ready = p.ready[:0]
	horizon := p.query.Horizon
	elsewhere := int64(math.MaxInt64) // the oldest that comes next in another block
	intact := true
	for i := range p.cursors {
		other := &p.cursors[i]
		before := len(p.ready)
		ends := other.done || p.line(other)
		if !ends || other.Continues {
			horizon = min(horizon, other.Ends)
		}
		if !other.done && len(p.ready) == before {
			elsewhere = min(elsewhere, other.at)
			intact = intact && other != c
		} else if !ends {
			elsewhere = min(elsewhere, p.ready[len(p.ready)-1].at)
		}
		other.found = other.found[:0]
	}
	slices.SortFunc(p.ready, func(a, b readyRecord) int { return cmp.Or(cmp.Compare(a.at, b.at), int(a.rank-b.rank)) })
	bytes := 0
	for _, next := range p.ready {
		bytes += len(p.records[next.record].Body)
	}
	p.sink.Expect(len(p.ready), bytes)
	for _, next := range p.ready {
		p.give(next, horizon, elsewhere)
	}
	return intact
}

// gather reads the records of a block that some cursor wants.
func (p *Pager) gather(x *Extent, b block) {
	p.records = p.records[:0]
	var c *cursor
	p.folder.readBlock(x, b, func(r *Record) {
		if c == nil || c.part.Origin != r.Origin {
			c = p.byOrigin[r.Origin]
		}
		wanted := c != nil && !c.done && min(c.From, c.To) <= r.Seq && r.Seq <= max(c.From, c.To)
		if wanted && r.Published.UnixNano() >= x.since {
			c.found = append(c.found, len(p.records))
			p.records = append(p.records, *r)
		}
	})
}

// line adds the records that come next for a cursor to those that are ready, and reports whether its last is among them.
func (p *Pager) line(c *cursor) bool {
	slices.SortFunc(c.found, func(a, b int) int {
		if p.query.Backward {
			a, b = b, a
		}
		return cmp.Or(cmp.Compare(p.records[a].Seq, p.records[b].Seq), len(p.records[b].Key)-len(p.records[a].Key))
	})
	next, at := c.From, c.at
	for _, i := range c.found {
		if r := &p.records[i]; r.Seq == next {
			at = p.timeOf(c, at, runOf(r), r.Held)
			p.ready = append(p.ready, readyRecord{at, int32(c.index), int32(i), int32(len(p.ready))})
			next = p.after(next)
		}
	}
	return next == p.after(c.To)
}

func (p *Pager) give(next readyRecord, horizon, elsewhere int64) {
	c, r := &p.cursors[next.cursor], &p.records[next.record]
	if c.done || r.Seq != c.From {
		return
	}
	c.at = max(c.at, next.at)
	switch published := r.Published.UnixNano(); {
	case published-int64(r.Held) > p.query.Until:
		p.stop(c)
	case published < c.Since:
		p.pass(c, runOf(r))
	case next.at <= horizon:
		p.sink.Message(c.index, r, next.at > elsewhere)
		p.moveBehind(c, r.Seq, published)
	}
}

// Verify reads a whole segment, and reports whether it has all that its extent says.
func (p *Pager) Verify(x *Extent) bool {
	t, err := x.readTable(p.indexes, true)
	if err != nil || x.unreadable {
		return false
	}
	var from int64
	for _, b := range t.blocks {
		if !p.folder.readBlock(x, block{from, b.to}, func(*Record) {}) {
			return false
		}
		from = b.to
	}
	return true
}
