package journal

import (
	"math"
	"testing"
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

func TestAReadByTimeEndsWhenNoMoreCanComeAndSaysWhatItLacks(t *testing.T) {
	for name, c := range map[string]struct {
		ago     time.Duration
		verdict lack.Verdict
		then    func(*peer, *Reader)
		ended   bool
		cause   lack.Cause
	}{
		"it has all":               {ended: true},
		"more is on its way":       {verdict: lack.Verdict{Wait: true}},
		"it has no neighbor":       {verdict: lack.Verdict{Cause: lack.NoNeighbor}, ended: true, cause: lack.NoNeighbor},
		"its start has expired":    {ago: time.Hour, verdict: lack.Verdict{Cause: lack.NoNeighbor}, ended: true, cause: lack.Expired},
		"an expiry hides no fault": {ago: time.Hour, verdict: lack.Verdict{Cause: lack.Unreached}, ended: true, cause: lack.Unreached},
		"nor does a gap":           {then: func(_ *peer, r *Reader) { r.FlagGap() }, verdict: lack.Verdict{Cause: lack.DiskStalled}, ended: true, cause: lack.DiskStalled},
		"it has a gap":             {then: func(_ *peer, r *Reader) { r.FlagGap() }, ended: true, cause: lack.Lost},
		"it has missed one":        {then: (*peer).loseOne, ended: true, cause: lack.Lost},
		"it waits at a hole":       {then: (*peer).openHole},
		"a viewer has vanished":    {verdict: lack.Verdict{Vanished: "viewer"}, ended: true, cause: lack.Vanished},
		"that ends no wait":        {then: (*peer).openHole, verdict: lack.Verdict{Vanished: "viewer"}},
		"nothing can fill that":    {then: (*peer).openHole, verdict: lack.Verdict{Cause: lack.Unreached}, ended: true, cause: lack.Unreached},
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
		if first, second := p.Ended(&r), p.Ended(&r); first || second || len(asked) != 1 || asked[0].Until != 61*time.Second || asked[0].AsOf != 61*time.Second || asked[0].Since != r.Since() {
			t.Errorf("%s: before it has read, it asks %v", name, asked)
		}
		p.Read(&r, nil, math.MaxInt)
		if ended := p.Ended(&r); ended != c.ended || r.Incomplete() != c.cause {
			t.Errorf("%s: it has ended: %t, for the cause %q", name, ended, r.Incomplete())
		}
	}
}

func (p *peer) loseOne(*Reader) {
	now := p.clock.now()
	p.AppendBeyondLost(p.OriginOf(Publisher(anna)), Entry{Published: now, Before: now}, &wire.Msg{Hops: 1, Seq: 3}, now)
}

func (p *peer) openHole(*Reader) {
	now := p.clock.now()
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
