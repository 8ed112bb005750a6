package journal

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/lack"
	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// holeModel is one origin, of which the first messages were published before the start.
type holeModel struct {
	Log
	o       Origin
	early   uint64
	has     map[uint64]bool
	givenUp map[uint64]bool
}

func (m *holeModel) entry(seq uint64) (Entry, *wire.Msg) {
	at := time.Duration(seq) - time.Duration(m.early) - 1
	m.has[seq] = true
	return Entry{Published: at, Before: at - 1}, &wire.Msg{Hops: 1, Seq: seq, Body: []byte{byte(seq)}}
}

func (m *holeModel) receive(t *rapid.T) {
	low, changes := m.o.Upto, m.o.Changes
	e, msg := m.entry(low + rapid.Uint64Range(1, 4).Draw(t, "ahead"))
	switch {
	case low == 0 || msg.Seq == low+1:
		m.Append(&m.o, e, msg, 0)
	case !m.o.MaySplit():
		delete(m.has, msg.Seq)
		return
	case rapid.Bool().Draw(t, "awaited"):
		m.AppendBeyond(&m.o, e, msg, 0)
	default:
		m.AppendBeyondLost(&m.o, e, msg, 0)
		for seq := low + 1; seq < msg.Seq; seq++ {
			m.givenUp[seq] = true
		}
	}
	if (m.o.Changes > changes) != (msg.Seq > low+1) {
		t.Fatalf("message %d after %d changes the holes: %t", msg.Seq, low, m.o.Changes != changes)
	}
}

func (m *holeModel) backfill(t *rapid.T) {
	changes := m.o.Changes
	if seq := m.Wants(&m.o, rapid.Uint64Range(0, m.o.Upto).Draw(t, "up to")); seq > 0 {
		e, msg := m.entry(seq)
		if m.Prepend(&m.o, e, msg, 0); m.o.Changes <= changes {
			t.Fatal("history changes no hole")
		}
	}
}

func (m *holeModel) giveUp(t *rapid.T) {
	for h := range m.o.Awaited {
		owed, changes := m.o.Owed(), m.o.Changes
		if lost := m.o.GiveUp(h); lost != owed-m.o.Owed() || h.Awaited || m.o.Changes <= changes {
			t.Fatalf("%d of %d are lost with %+v", lost, owed, h)
		}
		for seq := h.Low + 1; seq <= h.High; seq++ {
			m.givenUp[seq] = true
		}
		return
	}
}

func (m *holeModel) check(t *rapid.T) {
	o := &m.o
	var had, top, owed, mayBeOwed uint64
	for seq := uint64(1); seq <= o.Upto+1; seq++ {
		h := o.Hole(seq)
		missing := !m.has[seq] && seq <= o.Upto
		if m.has[seq] {
			had = seq
		}
		if (h.High > 0) != missing || o.Had(seq) != had || missing && (h.Low != had || !m.has[h.High+1] || h.GivenUp != m.givenUp[seq]) {
			t.Fatalf("message %d lies in %+v, and it had %d", seq, h, o.Had(seq))
		}
		if m.Differs(o, seq, []byte{byte(seq)}) || m.Differs(o, seq, nil) != m.has[seq] {
			t.Fatalf("message %d differs from itself, or from nothing", seq)
		}
		if missing {
			top = seq
		}
		if missing && !m.givenUp[seq] && seq > m.early {
			owed++
		}
		if missing && !m.givenUp[seq] && h.High > m.early && seq > o.Early {
			mayBeOwed++
		}
	}
	for _, e := range m.Back(o) {
		if e.Before != e.Published-1 {
			t.Fatalf("message %d of %v follows one of %v", e.Seq, e.Published, e.Before)
		}
	}
	if o.Top().High != top || o.Owed() != mayBeOwed || o.Owed() < owed || o.Early > m.early || m.has[m.early+1] && o.Early != m.early {
		t.Fatalf("the top is %+v, want %d; %d are owed, want %d to %d; %d are early", o.Top(), top, o.Owed(), owed, mayBeOwed, o.Early)
	}
	if holes := slices.Collect(o.Holes); !slices.Equal(holes, o.holes) || m.Saving().Entered != uint64(len(m.has)) {
		t.Fatalf("it yields the holes %v, and %d messages have entered", holes, m.Saving().Entered)
	}
}

func TestHolesAreExactlyWhatHasNotCome(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &holeModel{Log: New(time.Time{}, 1<<20, time.Hour), o: Origin{ID: anna}, has: map[uint64]bool{}, givenUp: map[uint64]bool{}}
		m.early = rapid.Uint64Range(0, 8).Draw(t, "before the start")
		m.Meet(&m.o)
		t.Repeat(map[string]func(*rapid.T){"receive": m.receive, "backfill": m.backfill, "give up": m.giveUp, "": m.check})
	})
}

func TestHolesMayBeSplitMoreOftenAmongDisks(t *testing.T) {
	for _, disks := range []string{"none", "known before", "known later"} {
		g := New(time.Time{}, 1<<30, time.Hour)
		learn := func(when string) {
			if disks == when {
				g.Learn(wire.Note{Kind: wire.NoteDisk}, time.Time{})
			}
		}
		o := &Origin{ID: anna}
		learn("known before")
		g.Meet(o)
		g.Append(o, Entry{}, &wire.Msg{Hops: 1, Seq: 9}, 0)
		g.Prepend(o, Entry{}, &wire.Msg{Hops: 1, Seq: g.Wants(o, 4)}, 0)
		g.Learn(wire.Note{Kind: wire.NoteCovers}, time.Time{})
		learn("known later")
		for o.MaySplit() && g.Splintered == 0 {
			g.AppendBeyond(o, Entry{}, &wire.Msg{Hops: 1, Seq: o.Upto + 2}, 0)
		}
		want := map[bool]int{true: maxSplits, false: maxSavedSplits}[disks == "none"]
		if len(o.holes) != want+1 || g.Splintered != 1 || g.Wants(o, 7) != 0 || g.Wants(o, 8) != 8 {
			t.Errorf("%s: it has %d holes, and %d splintered origins", disks, len(o.holes), g.Splintered)
		}
	}
}

func TestWhatIsCountedAsLostIsNeitherLackedNorOwed(t *testing.T) {
	g := New(time.Time{}, 1<<20, time.Hour)
	o := &Origin{ID: anna, Published: -1, RumorAt: loss.LongAgo}
	g.Meet(o)
	o.Hear(9, 50, false)
	o.Hear(7, 30, true)
	if seq, published, _ := o.claim.Pending(0); o.Rumor != 9 || o.RumorAt != 30 || seq != 9 || published != 50 {
		t.Errorf("the rumor is %d at %d, and the claim %d at %d", o.Rumor, o.RumorAt, seq, published)
	}
	o.Lost = 2
	if o.Lacks(9, 0) != 7 || o.Lacks(9, -1) != 0 || o.Lacks(1, 0) != 0 {
		t.Errorf("it lacks %d, or of history %d", o.Lacks(9, 0), o.Lacks(9, -1))
	}
	g.Append(o, Entry{}, &wire.Msg{Hops: 1, Seq: 5}, 0)
	if o.Hear(9, 50, false); o.RumorAt != 50 || o.Owed() != 2 || o.Lacks(9, 0) != 4 {
		t.Errorf("the rumor is of %d, %d are owed and %d lacked", o.RumorAt, o.Owed(), o.Lacks(9, 0))
	}
	o.Lost = 7
	if g.AppendBeyond(o, Entry{}, &wire.Msg{Hops: 1, Seq: 9}, 0); o.Owed() != 1 {
		t.Errorf("%d are owed", o.Owed())
	}
	own := Origin{Own: true}
	if own.Announced(1, 0); own.claim != (loss.Claim{}) {
		t.Error("a neighbor announces this peer's own messages")
	}
}

func TestAForgottenOriginLeavesItsSlotAndGoesOnWhereItWas(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	p.send(anna, wire.Head{}, "first")
	p.send(ben, wire.Head{}, "other")
	c.want("first, other")
	before := p.OriginOf(Publisher(anna))
	before.Lost = 1
	_, first := p.At(before.Last)
	position := c.position
	p.Forget(before)
	if p.OriginOf(Publisher(anna)) != nil || p.Of(first) != nil || !p.Knows(&position) || !p.Knows(new(Position)) {
		t.Error("it is still there, or the other is not")
	}
	p.Forget(p.OriginOf(Publisher(ben)))
	p.send(self, wire.Head{}, "own")
	if p.Knows(&position) {
		t.Error("it knows a position of forgotten publishers")
	}
	again := &Origin{ID: anna}
	p.Meet(again)
	if again.Upto != 1 || again.Lost != 1 || again.Published != before.Published || p.Slots() != 2 || p.Of(first) != nil {
		t.Errorf("it goes on as %+v, in %d slots", again, p.Slots())
	}
	late := p.resume(c.save())
	p.send(anna, wire.Head{}, "second")
	c.want("own, second")
	late.want("own, second")
}

// anyLog has new messages, own ones and history, of which some may be evicted. It calls step after each.
func anyLog(t *rapid.T, g *Log, step func(o *Origin, seq uint64)) {
	origins := []*Origin{{ID: anna}, {ID: self, Own: true}}
	for _, o := range origins {
		g.Meet(o)
	}
	for now := range time.Duration(rapid.IntRange(1, 60).Draw(t, "messages")) {
		kind := rapid.SampledFrom([]string{"new", "own", "history"}).Draw(t, "kind")
		o, e := origins[0], Entry{Published: now, Before: now - 1}
		m := &wire.Msg{Hops: 1, Seq: max(o.Upto+1, 100), Body: make([]byte, rapid.SampledFrom([]int{10, 1500}).Draw(t, "size"))}
		switch wanted := g.Wants(o, 99); {
		case kind == "own":
			o = origins[1]
			e.Flags = Own
			m.Seq = o.Upto + 1
			m.Context = wire.MessageContext(self, m.Seq, wire.Context{})
			g.Append(o, e, m, now)
		case kind == "history" && wanted > 0:
			m.Seq = wanted
			g.Prepend(o, Entry{Published: -now, Before: -now - 1}, m, now)
		default:
			g.Append(o, e, m, now)
		}
		step(o, m.Seq)
	}
}

func TestTheLogCountsItsBytesAndHandsOutItsFramesAsTheyLie(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := New(time.Time{}, 16<<10, time.Hour)
		anyLog(t, &g, func(*Origin, uint64) {})
		taken := g.appended + g.prependedBytes
		if bytes, limit := g.Size(); g.Check(0, time.Hour, 0) != nil || bytes+int64(g.Evicted()) != int64(taken) || limit != 16<<10 {
			t.Fatalf("%d bytes are kept and %d evicted, of %d: %v", bytes, g.Evicted(), taken, g.Check(0, time.Hour, 0))
		}
		var frames Frames
		var pieces, single [][]byte
		behind := g.Bytes
		for p := (Place{}); ; p.Index++ {
			c, e := g.Next(&p)
			if e == nil {
				break
			}
			if got := g.Behind(p); e.Flags&Old != 0 && got != g.Bytes || e.Flags&Old == 0 && got < behind || g.Evicted() == 0 && e.Flags&Old == 0 && got != behind {
				t.Fatalf("%d bytes lie behind %v, want %d", got, p, behind)
			}
			behind -= len(c.Frame(e)) + EntryBytes
			single = append(single, c.Frame(e))
			if !frames.Add(c, e) {
				pieces = append(pieces, frames.Take())
				frames.Add(c, e)
			}
		}
		pieces = append(pieces, frames.Take())
		if !bytes.Equal(slices.Concat(pieces...), slices.Concat(single...)) || len(pieces) > len(g.chunks)+g.Backfilled() || frames.Take() != nil || g.Behind(g.End()) != 0 {
			t.Fatalf("%d frames in %d chunks are %d pieces", len(single), len(g.chunks), len(pieces))
		}
	})
}

func TestCheckFindsWhatMustNotBe(t *testing.T) {
	for says, spoil := range map[string]func(*Log){
		"are counted":    func(g *Log) { g.Bytes++ },
		"of 2":           func(g *Log) { g.Bytes = 2 },
		"and 0 of":       func(g *Log) { g.Messages = 0 },
		"are retained":   func(g *Log) { g.Limit-- },
		"and may be for": func(g *Log) { g.chunks[0].newest-- },
	} {
		g := New(time.Time{}, 1<<20, time.Hour)
		put(&g, 1, 0, 0)
		put(&g, 2, -time.Hour, time.Hour) // it may stay as long as its chunk takes messages
		g.Limit = g.Bytes
		if err := g.Check(time.Hour+time.Second, time.Hour, time.Second); err != nil {
			t.Fatal(err)
		}
		spoil(&g)
		if err := g.Check(time.Hour+time.Second, time.Hour, time.Second); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("it says %v, want %q", err, says)
		}
	}
}

func TestTheDiskGetsEachMessageOnceOrItsCount(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := New(savedDay, 16<<10, time.Hour)
		u := g.Unsaved()
		waiting := map[string]bool{}
		var all, own, saved, savedOwn uint64
		save := func(most int) {
			var r Record
			for ; most > 0 && g.NextUnsaved(&u, &r); most-- {
				if r.Note {
					continue
				}
				id := wire.MessageID(r.Origin, r.Seq)
				if !waiting[id] || r.Context.Valid() != (r.Origin == self) || !r.Before.Before(r.Published) || r.Origin == self && u.Own != r.Seq {
					t.Fatalf("it yields %+v, with %+v", r, u)
				}
				delete(waiting, id)
				saved++
				if r.Origin == self {
					savedOwn++
				}
			}
		}
		anyLog(t, &g, func(o *Origin, seq uint64) {
			waiting[wire.MessageID(o.ID, seq)] = true
			all++
			if o.Own {
				own++
			}
			save(rapid.SampledFrom([]int{0, 0, 0, 0, 1, 3}).Draw(t, "saved"))
		})
		switch rapid.SampledFrom([]string{"stay", "stay", "expire", "forget"}).Draw(t, "then") {
		case "expire":
			g.Expire(time.Hour)
		case "forget":
			g.Forget(g.OriginOf(Publisher(self)))
		default:
			wantBacklog(t, &g, &u, waiting)
		}
		save(math.MaxInt)
		if u.Evicted != all-saved || u.Own != own || u.OwnEvicted != own-savedOwn || g.UnsavedBytes(&u)+g.UnsavedHistory(&u) != 0 {
			t.Fatalf("%d of %d are saved, and %d of %d own ones; the cursor has %+v", saved, all, savedOwn, own, u)
		}
		for o := range g.all {
			for _, e := range g.Back(o) {
				if waiting[wire.MessageID(o.ID, e.Seq)] {
					t.Fatalf("message %d of %s is kept, and was never yielded", e.Seq, o.ID)
				}
			}
		}
	})
}

// wantBacklog compares the bytes that wait for the disk. Those of history are right to the chunk.
func wantBacklog(t *rapid.T, g *Log, u *Unsaved, waiting map[string]bool) {
	bytes := map[bool]int{}
	for o := range g.all {
		for _, e := range g.Back(o) {
			if waiting[wire.MessageID(o.ID, e.Seq)] {
				bytes[e.Flags&Old != 0] += int(e.size) + EntryBytes
			}
		}
	}
	slack := int(g.Evicted())
	if fresh, old := g.UnsavedBytes(u)-bytes[false], g.UnsavedHistory(u)-bytes[true]; fresh < 0 || fresh > slack || old < 0 || old > slack+2*chunkMin {
		t.Fatalf("%d and %d bytes wait, want %v", g.UnsavedBytes(u), g.UnsavedHistory(u), bytes)
	}
}

func TestReachSaysForHowLongTheTrafficLeavesAMessage(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		paces    []time.Duration // each for a quarter of the log
		expected time.Duration
	}{
		"it is half full":          {[]time.Duration{m, m}, 0},
		"it will be full":          {[]time.Duration{m, m, m, m / 5}, 3 * m},
		"it is full":               {[]time.Duration{m, m, m, m, m}, 4 * m},
		"the traffic has grown":    {[]time.Duration{9 * m, 9 * m, m, m}, 4 * m},
		"the traffic has fallen":   {[]time.Duration{m, m, 9 * m, 9 * m}, 20 * m},
		"it almost has the window": {[]time.Duration{15 * m, 14 * m, 14 * m, 15 * m}, 0},
	} {
		g := New(time.Time{}, 1<<20, time.Hour)
		var now time.Duration
		if r := g.Reach(time.Time{}.Add(m)); r != (Reach{Expected: time.Hour}) {
			t.Errorf("an empty log reaches %+v", r)
		}
		for _, pace := range c.paces {
			for range 240 {
				now += pace / 240
				put(&g, 1, now, now)
			}
		}
		_, oldest := g.Next(new(Place))
		got := g.Reach(time.Time{}.Add(now))
		near := c.expected*7/10 < got.Expected && got.Expected < c.expected*12/10
		if got.Oldest != now-oldest.Published || c.expected == 0 && got.Expected != time.Hour || c.expected > 0 && !near {
			t.Errorf("%s: it reaches %+v, want about %v", name, got, c.expected)
		}
		if evicted := g.Evicted() > 0; evicted && (g.Horizon() < 0 || g.Horizon() > oldest.Published) || !evicted && g.Horizon() != loss.LongAgo {
			t.Errorf("%s: the horizon is %v", name, g.Horizon())
		}
	}
}

func TestADelayIsCountedUpToItsBound(t *testing.T) {
	var d Delays
	var sum time.Duration
	for _, bound := range DelayBounds {
		d.Add(bound)
		d.Add(bound + 1)
		sum += 2*bound + 1
	}
	if want := [...]uint64{1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1}; d.Counts != want || d.Sum != sum {
		t.Errorf("it has %+v", d)
	}
}

func TestAMessageNamesItsTraceWhetherOrNotThatIsRecorded(t *testing.T) {
	recorded := wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}
	for given, want := range map[wire.Context]wire.Context{recorded: recorded, {}: wire.MessageContext(anna, 7, wire.Context{})} {
		if m := (Message{Origin: anna, Seq: 7, Context: given}); m.Traceparent() != want.String() || m.TraceID() != want.Trace.String() {
			t.Errorf("it names %s and %s, want %s", m.Traceparent(), m.TraceID(), want)
		}
	}
}

func TestAReadByTimeEndsWhenNoMoreCanComeAndSaysWhatItLacks(t *testing.T) {
	for name, c := range map[string]struct {
		ago     time.Duration
		verdict lack.Verdict
		then    func(*peer, *Reader)
		ended   bool
		cause   lack.Cause
	}{
		"it has all":            {ended: true},
		"more is on its way":    {verdict: lack.Verdict{Wait: true}},
		"it has no neighbor":    {verdict: lack.Verdict{Cause: lack.NoNeighbor}, ended: true, cause: lack.NoNeighbor},
		"its start has expired": {ago: time.Hour, verdict: lack.Verdict{Cause: lack.NoNeighbor}, ended: true, cause: lack.Expired},
		"it has a gap":          {then: func(_ *peer, r *Reader) { r.FlagGap() }, ended: true, cause: lack.Lost},
		"it has missed one":     {then: (*peer).loseOne, ended: true, cause: lack.Lost},
		"it waits at a hole":    {then: (*peer).openHole},
		"nothing can fill that": {then: (*peer).openHole, verdict: lack.Verdict{Cause: lack.Unreached}, ended: true, cause: lack.Unreached},
	} {
		p := firstPeer(t)
		p.FollowClock(time.Hour)
		var asked []lack.Query
		p.Consult(func(q lack.Query) lack.Verdict {
			asked = append(asked, q)
			return c.verdict
		})
		wall := p.wall().Add(time.Hour)
		r := p.HistorySince(true, wall.Add(-c.ago))
		unbounded := p.Tail(true)
		if left := p.Until(&r, wall.Add(time.Second)); left != time.Second || p.Ended(&r) || p.Ended(&unbounded) || asked != nil {
			t.Errorf("%s: it ends in %v, and has asked %v", name, left, asked)
		}
		p.send(anna, wire.Head{}, "first")
		if c.then != nil {
			c.then(p, &r)
		}
		p.wait(time.Second)
		if p.Ended(&r) || p.Ended(&r) || len(asked) != 1 || asked[0].Until != 61*time.Second || asked[0].AsOf != 61*time.Second || asked[0].Since != r.Since {
			t.Errorf("%s: before it has read, it asks %v", name, asked)
		}
		p.Read(&r, nil, math.MaxInt)
		if ended := p.Ended(&r); ended != c.ended || r.Incomplete() != c.cause {
			t.Errorf("%s: it has ended: %t, for the cause %q", name, ended, r.Incomplete())
		}
	}
}

func (p *peer) loseOne(*Reader) {
	now := p.Log.now()
	p.AppendBeyondLost(p.OriginOf(Publisher(anna)), Entry{Published: now, Before: now}, &wire.Msg{Hops: 1, Seq: 3}, now)
}

func (p *peer) openHole(*Reader) {
	now := p.Log.now()
	p.AppendBeyond(p.OriginOf(Publisher(anna)), Entry{Published: now, Before: now}, &wire.Msg{Hops: 1, Seq: 3}, now)
}

func TestAPeekAndAComparisonOfPositionsGoByTheirMarks(t *testing.T) {
	p := firstPeer(t)
	p.send(ben, wire.Head{}, "before")
	p.wait(time.Minute)
	c := p.tail()
	p.send(anna, wire.Head{}, "read")
	c.want("read")
	first := c.save()
	p.wait(time.Minute)
	later := c.save()
	p.send(anna, wire.Head{}, "next")
	p.send(self, wire.Head{}, "own")
	c.position.Read(flash, 1, p.wall())
	(&cursor{at: p, reader: p.Peek(&c.position)}).want("next, own")
	if !SamePlace(first, later) || first == later || SamePlace(first, c.save()) || SamePlace(first, "damaged") {
		t.Error("positions are compared by more or less than their marks")
	}
}

// Messages leave memory unsaved in any order, and then the files turn out to have some of them.
func TestHolesOfUnsavedMessagesAreAsFewAsPossibleAndShrinkToWhatTheFilesLack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := New(time.Time{}, 1<<20, time.Hour)
		g.stored = &stored{catalog: &segment.Catalog{Horizon: 2}}
		o := &Origin{ID: anna}
		missing := map[uint64]bool{}
		check := func(changes int, changed bool) {
			for seq := uint64(1); seq <= 13; seq++ {
				h := o.Hole(seq)
				if (h.High > 0) != missing[seq] || missing[seq] && (missing[h.Low] || missing[h.High+1] || !h.awaitsDamage() || h.At < time.Duration(h.High)) {
					t.Fatalf("the holes are %+v, want %v", o.holes, missing)
				}
			}
			if (o.Changes > changes) != changed || o.Owed() > 0 {
				t.Fatalf("the holes have changed: %t, and %d are owed", !changed, o.Owed())
			}
		}
		for _, seq := range rapid.SliceOfNDistinct(rapid.Uint64Range(1, 12), 1, 12, rapid.ID).Draw(t, "unsaved") {
			changes := o.Changes
			g.leaveUnsaved(o, &Entry{Seq: seq, Published: time.Duration(seq)})
			missing[seq] = seq >= 2 // the files have no room for older ones
			check(changes, missing[seq])
		}
		if holed := g.Holed(); len(holed) != min(len(o.holes), 1) || g.Holed() != nil {
			t.Fatalf("%d origins have new holes", len(holed))
		}
		changed := false
		var parts []*segment.Part
		for _, seq := range rapid.SliceOfN(rapid.Uint64Range(1, 12), 0, 4).Draw(t, "saved") {
			parts = append(parts, &segment.Part{Runs: []segment.Run{{First: seq, Last: seq}}})
			changed = changed || missing[seq]
			missing[seq] = false
		}
		changes := o.Changes
		o.stock = o.stock.Update(parts, nil, 0)
		o.closeHoles()
		check(changes, changed)
	})
}

func TestAHeadThatCannotBeReadIsPartOfAPlainText(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	body := bytes.Replace(sealed(anna, 1, wire.Head{Topic: "door", Version: 1}, "open"), []byte("$keep=1"), []byte("$keep=x"), 1)
	p.send(anna, wire.Head{}, string(body))
	if c.want(string(body)); p.Values(nil) != nil || p.Traffic() != uint64(len(body)+EntryBytes) {
		t.Errorf("it sets %v, and counts %d bytes", p.Values(nil), p.Traffic())
	}
}
