package loss

import (
	"maps"
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
)

func TestLimitsThatCanCauseAGapAreCounted(t *testing.T) {
	for _, c := range []struct {
		limit   string
		entries uint64
		add     func(p *peer, r *reader, i uint64)
	}{
		{limitLate, maxLate, func(p *peer, _ *reader, _ uint64) {
			p.wait(10 * time.Second)
			p.Arrived(p.Now()-5*time.Second, p.Now())
		}},
		{limitReported, maxReported, func(p *peer, r *reader, i uint64) { r.remember(&p.Evidence, i, reported{}) }},
		{limitClocks, maxClocks, func(p *peer, _ *reader, i uint64) { p.restoreClock(clockFact(notePrivate, timing.Clock{ID: i}), 0) }},
	} {
		p := newPeer(1)
		r := p.tail()
		for i := range c.entries {
			c.add(p, r, i+1)
		}
		if got := p.Overflows(); len(got) > 0 {
			t.Errorf("%s: at the limit, the counts are %v, want none", c.limit, got)
		}
		c.add(p, r, c.entries+1)
		if got := p.Overflows(); !maps.Equal(got, map[string]uint64{c.limit: 1}) {
			t.Errorf("%s: above the limit, the counts are %v, want one for this limit", c.limit, got)
		}
	}
}
