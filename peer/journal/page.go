package journal

import (
	"math"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// pageBytes of frames end a page, together with their block. A cursor has one page at a time.
const pageBytes = 128 << 10

// Fetch is one read of the files. The shell takes it from [Log.Fetches], has it run off the loop, and hands it to [Log.Fetched].
type Fetch struct {
	query   segment.Query
	verify  *segment.Extent // in place of a query
	origins []pagedOrigin   // of each want
	zero    int64
	clock   time.Duration // what the TIME of a frame adds to the log's
	matcher *filterSet    // for many filters

	// The page.
	chunk   Chunk
	spans   []span // of each entry
	outcome segment.Outcome

	done bool // of the loop alone
}

// pagedOrigin is a copy of what a page needs of an origin.
type pagedOrigin struct {
	entry    Entry // what all its entries have
	sealer   wire.Sealer
	lateUpto uint64
	passing  int // one more than the index of its last entry, if that passes messages over
}

// span says what an entry of a page stands for.
type span struct {
	first uint64 // its messages are those from this one up to Entry.Seq
	kind  spanKind
}

type spanKind uint8

const (
	spanMessage spanKind = iota
	spanEarly            // a message that older ones of other origins follow
	spanPassed           // messages that the cursor does not want
	spanStop             // none: the origin's next message is later than the cursor's end
)

// fetched takes a fetch that has run, and returns the extent in which it met damage, or nil.
func (fs *fileStore) fetched(f *Fetch) *segment.Extent {
	f.done = true
	if f == fs.verifying {
		fs.verifyNext()
	}
	return f.outcome.Bad
}

// verifyEvery is how often all segments are read, so that neighbors repair damage while they can.
const verifyEvery = 24 * time.Hour

// verifyNext has the next segment read. The first round is for those that the start has not read.
func (fs *fileStore) verifyNext() {
	fs.verifying = nil
	for _, x := range fs.catalog.Extents {
		if (x.Unread || fs.verifyingSince > 0) && x.Name > fs.lastVerified {
			fs.lastVerified = x.Name
			fs.verifying = &Fetch{verify: x}
			fs.fetches = append(fs.fetches, fs.verifying)
			return
		}
	}
}

// Idle reports whether nothing waits for the fetch, so that it should leave the disk to others.
func (f *Fetch) Idle() bool { return f.verify != nil }

// Run reads the files. It touches nothing of the log.
func (f *Fetch) Run(p *segment.Pager) {
	if f.verify != nil {
		if !p.Verify(f.verify) {
			f.outcome.Bad = f.verify
		}
		return
	}
	if len(f.query.Filters) > fewFilters {
		f.matcher = newFilterSet()
		for _, filter := range f.query.Filters {
			f.matcher.Add(filter)
		}
	}
	f.outcome = p.Page(&f.query, (*pageSink)(f))
}

// fewFilters are quicker to try one by one than to put into a tree.
const fewFilters = 8

func (fs *fileStore) newFetch() *Fetch {
	return &Fetch{query: segment.Query{Horizon: math.MaxInt64, Until: math.MaxInt64}, zero: fs.zero, clock: fs.frameOffset}
}

// want adds consecutive messages of an origin, for which no other waits.
func (f *Fetch) want(o *Origin, from, to uint64) *segment.Want {
	e := Entry{Slot: uint16(o.Slot), serial: o.serial, Hops: restoredHops, Flags: paged}
	if o.Own {
		e.Hops = 0
		e.Flags |= Own
	}
	f.origins = append(f.origins, pagedOrigin{entry: e, sealer: o.sealer, lateUpto: o.lateUpto})
	f.query.Wants = append(f.query.Wants, segment.Want{Stock: o.stock, From: from, To: to, Since: math.MinInt64, Ends: math.MaxInt64})
	return &f.query.Wants[len(f.query.Wants)-1]
}

// pageSink is a Fetch as the pager sees it.
type pageSink Fetch

func (f *pageSink) instant(at int64) time.Duration { return loss.Bounded(time.Duration(at - f.zero)) }

func (f *pageSink) Full() bool { return len(f.chunk.buf) >= pageBytes }

func (f *pageSink) Expect(messages, bytes int) {
	if f.query.Filters == nil {
		f.chunk.buf = slices.Grow(f.chunk.buf, bytes+messages*usualHead)
		f.chunk.entries = slices.Grow(f.chunk.entries, messages)
		f.spans = slices.Grow(f.spans, messages)
	}
}

// usualHead is enough for the header of a MSG that is not traced.
const usualHead = 48

func (f *pageSink) Message(want int, r *Record, early bool) {
	o := &f.origins[want]
	e := o.entry
	published := r.Published.UnixNano()
	before := min(r.Before.UnixNano(), published)
	if !f.unseal(&e, r.Body[:o.sealer.HeadLen(r.Body, r.Seq)]) {
		f.Pass(want, segment.Run{First: r.Seq, Last: r.Seq, Before: before, Oldest: published, Newest: published})
		return
	}
	e.Seq = r.Seq
	e.Published = f.instant(published)
	e.Before = f.instant(before)
	if r.Context.Valid() {
		e.Flags |= Traced
	}
	if r.Late {
		e.Flags |= HeldBack
		e.Held = r.Held
	}
	if r.Seq <= o.lateUpto {
		e.Flags |= Late
	}
	c := &f.chunk
	e.off = uint32(len(c.buf))
	e.body = uint32(len(r.Body))
	c.buf = wire.AppendMsg(c.buf, &wire.Msg{Time: max(e.Published+f.clock, 0), Hops: int(e.Hops) + 1, Number: int(e.Slot), Seq: r.Seq, Context: r.Context, Body: r.Body})
	e.size = uint32(len(c.buf)) - e.off
	kind := spanMessage
	if early {
		kind = spanEarly
	}
	f.add(&e, span{r.Seq, kind})
	o.passing = 0
}

// unseal notes the head of a message, and reports whether the filters match it.
func (f *pageSink) unseal(e *Entry, head []byte) bool {
	all := f.query.Filters == nil
	if len(head) == 0 {
		return all
	}
	if topic := wire.SimpleTopic(head); topic != nil {
		e.head = uint16(len(head))
		return all || f.matches(string(topic))
	}
	h, ok := wire.ParseHead(head)
	if ok {
		e.head = uint16(len(head))
		e.Flags |= parsed
	}
	return all || f.matches(h.Topic)
}

func (f *pageSink) matches(topic string) bool {
	if f.matcher != nil {
		return f.matcher.match(topic)
	}
	return matches(f.query.Filters, topic, true)
}

func (f *pageSink) Pass(want int, r segment.Run) {
	o := &f.origins[want]
	since := f.query.Wants[want].Since
	if o.passing > 0 {
		if e := &f.chunk.entries[o.passing-1]; int64(e.Published)+f.zero >= since || r.Newest < since {
			e.Seq = max(e.Seq, r.Last)
			e.Published = max(e.Published, f.instant(r.Newest))
			f.spans[o.passing-1].first = min(f.spans[o.passing-1].first, r.First)
			return
		}
	}
	e := o.entry
	e.Seq = r.Last
	e.Published = f.instant(r.Newest)
	e.Before = f.instant(r.Before)
	f.add(&e, span{r.First, spanPassed})
	o.passing = len(f.spans)
}

func (f *pageSink) Stop(want int, seq uint64, before int64) {
	e := f.origins[want].entry
	e.Seq = seq
	e.Published = loss.Century
	e.Before = f.instant(before)
	f.add(&e, span{seq, spanStop})
}

func (f *pageSink) add(e *Entry, s span) {
	f.chunk.entries = append(f.chunk.entries, *e)
	f.spans = append(f.spans, s)
}
