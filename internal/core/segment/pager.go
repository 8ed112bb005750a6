package segment

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// A page is the next batch of messages from a set of origins. The pager reads the block that has the oldest wanted message. From
// that block it delivers the next messages of all origins, in order of time. So each block is read about once, however the
// origins are interleaved in the files.

// Want requests a range of consecutive messages of one origin. Stock must contain all of them.
type Want struct {
	Stock    Stock
	From, To uint64 // the first and last sequence number to deliver; From >= To in a backward query
	Since    int64  // messages are skipped until one was published at or after this time (Unix ns)

	// Ends is the publication time of the origin's last message. Messages of other origins that are newer than Ends wait until
	// that message is delivered. So if a publisher has restarted, its messages from before the restart come first.
	//
	// Continues means that the origin has more messages after To.
	Ends      int64
	Continues bool
}

// Query asks for a page.
type Query struct {
	Wants    []Want
	Backward bool          // deliver the newest messages first; the time limits do not apply
	Filters  []wire.Filter // if not nil, blocks that cannot have a matching topic are skipped
	Horizon  int64         // messages published after this time are left for a later page
	Until    int64         // each origin stops before its first message with a later estimated publication time

	// Start and AskedAt skip the messages that were published before Start, and that restarts have
	// dated after it (hold.go). A message that is dated at AskedAt or later is not skipped.
	Start, AskedAt int64

	// SplitsBlocks ends the page as soon as the sink is full, and not at the end of that block.
	SplitsBlocks bool
}

// skipsHeld reports whether Start skips all messages of a range. held is the range with its present dates.
func (q *Query) skipsHeld(saved, held Run) bool {
	return saved.Newest < min(q.Start, q.Until) && held.Oldest >= q.Start && held.Newest < q.AskedAt
}

// Sink receives the contents of a page. The argument want is an index in Query.Wants. For each want, the calls cover the
// sequence numbers in order and without gaps.
type Sink interface {
	// Expect announces the maximum number of messages that follow, and the total size of their bodies.
	Expect(messages, bytes int)
	// Message receives a record, which is valid only during the call. early means that older messages of other origins will
	// follow.
	Message(want int, r *Record, early bool)
	// Pass receives a range of skipped messages. Either all of them are older than Want.Since, or none is older. Then the filters or
	// Query.Start exclude them, and none was published after Query.Until, although its date may be later.
	Pass(want int, r Run)
	// Stop reports that the origin's next message, seq, was published after Query.Until. before is Run.Before of the range that
	// contains seq. It is meaningful only if seq is the first message of that range.
	Stop(want int, seq uint64, before int64)
	// Full reports whether the page should end.
	Full() bool
}

// Outcome describes how a page ended.
type Outcome struct {
	Next int64   // a lower bound on the publication times of the remaining messages
	Bad  *Extent // an extent whose segment or index file is damaged, or nil; pass it to Recheck
}

const (
	// pageReads limits the number of blocks and tables read for one page, so that a search for a rare topic does not starve
	// other readers.
	pageReads = 32
	// cachedTables is the number of segment tables that a pager caches. It is enough for a few readers.
	cachedTables = 4
)

// Pager reads pages from a data folder. It must be used by only one goroutine. It shares no mutable state with the Saver.
type Pager struct {
	folder  folder
	indexes Disk
	tables  []cachedTable // a cache, with the oldest entry first
	records []Record      // the wanted records of the current block
	ready   []readyRecord

	// These fields describe the page that is being read.
	query        *Query
	sink         Sink
	cursors      []cursor
	byOrigin     map[wire.Origin]*cursor
	prefixes     []uint64
	selective    bool
	reads        int
	madeProgress bool // some cursor has reached Query.Until, or a message not older than Want.Since
}

type cachedTable struct {
	of *Extent
	*table
}

// cursor tracks the remaining part of a Want. In a backward query its times are negated, so that the same comparisons work.
type cursor struct {
	Want
	index int
	done  bool
	at    int64 // a lower bound on the publication time of the next message
	part  *Part // the part that contains the next message
	run   Run   // the run in part that contains the next message
	found []int // the indexes of this cursor's records in Pager.records
}

// readyRecord is a record of the current block that can be delivered, because no earlier message of its origin is missing. Such
// records are delivered in the order of the field at.
type readyRecord struct {
	at             int64
	cursor, record int32
	rank           int32
}

// NewPager returns a Pager for a data folder and its index folder. The Pager never writes to them.
func NewPager(disk, indexes Disk) *Pager {
	return &Pager{folder: folder{scanner: scanner{disk: disk}}, indexes: indexes, byOrigin: map[wire.Origin]*cursor{}}
}

// Page delivers the next messages of q to sink. The page is empty only if all remaining messages must wait for a later page
// (see Query.Horizon and Want.Ends), or if a segment is damaged.
func (p *Pager) Page(q *Query, sink Sink) Outcome {
	p.begin(q, sink)
	defer p.end()
	for {
		c, horizon := p.oldest()
		switch {
		case c == nil:
			return Outcome{Next: math.MaxInt64}
		case c.at > horizon, p.madeProgress && (sink.Full() || p.reads >= pageReads):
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
	p.madeProgress = false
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

// end drops all references to the caller's query and sink.
func (p *Pager) end() {
	p.query = nil
	p.sink = nil
	clear(p.byOrigin)
	for i := range p.cursors {
		p.cursors[i] = cursor{found: p.cursors[i].found}
	}
}

// oldest returns the unfinished cursor with the oldest next message, or nil. It also returns the horizon: messages after that
// time must wait for messages that are not on disk.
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

// locate sets c.part and c.run to the segment and the range of messages that contain the next message of c.
func (p *Pager) locate(c *cursor) {
	if !c.run.Has(c.From) {
		c.part, c.run = c.Stock.find(c.From)
		c.at = p.timeOf(c, c.at, c.run, c.part.Held)
	}
}

// timeOf returns the sort key of cursor c when it reaches the range r. The pager serves the cursor with the lowest key first.
// The key is never less than reached, the previous key, although saved timestamps can go back slightly.
//
// In a forward query, the key is the estimated publication time: the timestamp minus held, the most by which restarts have
// moved it forward.
func (p *Pager) timeOf(c *cursor, reached int64, r Run, held time.Duration) int64 {
	if p.query.Backward {
		return max(reached, -r.Newest)
	}
	return min(max(reached, r.Oldest-int64(held)), c.Ends)
}

// after returns the sequence number that follows seq in the direction of the query.
func (p *Pager) after(seq uint64) uint64 {
	if p.query.Backward {
		return seq - 1
	}
	return seq + 1
}

// moveBehind advances c past the message seq.
func (p *Pager) moveBehind(c *cursor, seq uint64, published int64) {
	if published >= c.Since {
		c.Since = math.MinInt64
		p.madeProgress = true
	}
	c.From = p.after(seq)
	c.done = seq == c.To
	if !c.done {
		p.locate(c)
	}
}

// pass skips the remaining wanted messages of r, and reports them to the sink.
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
	p.madeProgress = true
	c.done = true
	c.Continues = false
}

// step reads the block that has the next message of c, or skips blocks that c does not need. c.at is only a lower bound. If the
// index shows that the next message is later than c.at, step only raises c.at, because another cursor may now be first. It
// returns false if it finds damage.
func (p *Pager) step(c *cursor) bool {
	if c.run.Oldest-int64(c.part.Held) > p.query.Until {
		p.stop(c)
		return true
	}
	part, began := c.part, c.at
	if c.run.Oldest >= c.Since && p.query.skipsHeld(runsFrom(part.saved, c.From)[0], c.run) {
		p.pass(c, c.run)
		return true
	}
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
		excluded := p.query.skipsHeld(runs[i].Run, r.Run) || runs[i].Newest <= p.query.Until && !p.mayMatch(t, r.block)
		if r.Newest < c.Since || r.Oldest >= c.Since && excluded {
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

// table returns the index of a segment's blocks, or nil if the segment's index file is damaged.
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

// read reads the block b, and delivers the next messages of all cursors from it. It returns false if the block lacks the next
// message of c.
func (p *Pager) read(c *cursor, b block) bool {
	p.reads++
	p.gather(c.part.In, b)
	p.ready = p.ready[:0]
	horizon := p.query.Horizon
	elsewhere := int64(math.MaxInt64) // the time of the oldest next message that is in another block
	intact := true
	for i := range p.cursors {
		other := &p.cursors[i]
		before := len(p.ready)
		ends := other.done || p.queueNextRecords(other)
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
		if p.query.SplitsBlocks && p.madeProgress && p.sink.Full() {
			break
		}
		p.give(next, horizon, elsewhere)
	}
	return intact
}

// gather reads a block, and collects the records that some cursor wants in p.records.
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

// queueNextRecords appends the consecutive next records of c from the current block to p.ready. It reports whether they include
// c.To.
func (p *Pager) queueNextRecords(c *cursor) bool {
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

// Verify reads a whole segment, and reports whether its index and all indexed blocks are intact.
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
