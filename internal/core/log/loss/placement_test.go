package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/log/position"
)

func TestPlace(t *testing.T) {
	// The position was made a minute before the peer started, by a reader that began a minute before that.
	const began = -2 * time.Minute
	clock := Clock{ID: 1, Zero: -time.Hour}
	covered := coverage{since: -time.Hour, mixed: true}
	for name, test := range map[string]struct {
		s         situation
		wrongBy   time.Duration // the wall clock of the position's peer
		wantHow   method
		wantGap   Cause
		wantSince time.Duration
	}{
		"a known clock":                  {s: situation{clock: clock, clockKnown: true}, wantHow: byClock, wantSince: began - Slack/2},
		"a known clock, a wrong wall":    {s: situation{clock: clock, clockKnown: true}, wrongBy: time.Hour, wantHow: byClock, wantSince: began - Slack/2},
		"a private clock, at first":      {s: situation{clock: clock, clockKnown: true, clockPrivate: true, mayLearnMore: true}, wantHow: wait},
		"a reading that is far too late": {s: situation{clock: Clock{ID: 1}, clockKnown: true}, wantHow: atStart, wantGap: Unknown, wantSince: -2 * testRetain},
		"an unknown clock, at first":     {s: situation{mayLearnMore: true}, wantHow: wait},
		"an unknown clock":               {s: situation{coverage: coverage{since: -time.Hour}}, wantHow: atStart, wantGap: Unknown, wantSince: -2 * testRetain},
		"an unknown clock, once placed":  {s: situation{placed: true}, wantHow: unchanged},
		"old peers that ran then":        {s: situation{coverage: covered}, wantHow: byWallClock, wantSince: began - Slack/2},
		"old peers that started later":   {s: situation{coverage: coverage{mixed: true}}, wantHow: byWallClock, wantGap: Unknown, wantSince: began - Slack/2},
		"old peers, a wrong wall":        {s: situation{coverage: covered}, wrongBy: time.Hour, wantHow: atStart, wantGap: WrongClock, wantSince: -2 * testRetain},
	} {
		wall := testStart.Add(test.wrongBy)
		p := position.Fields{Made: wall.Add(-time.Minute), Since: wall.Add(began), Clock: clock.ID, ClockZero: wall.Add(clock.Zero)}
		s := test.s
		s.started = testStart
		s.retain = testRetain
		s.joined = true
		if got := place(&p, s); got.method != test.wantHow || got.gap != test.wantGap || got.Since != test.wantSince {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
