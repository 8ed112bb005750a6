package timing

import (
	"testing"
	"time"

	"hearsay/internal/core/log/position"
)

const testRetain = 10 * time.Minute

var testStart = time.Unix(1e9, 0)

func positionAt(at time.Duration, clock uint64) position.Fields {
	t := testStart.Add(at)
	return position.Fields{Made: t, Since: t, ReportFrom: t, Complete: t, Clock: clock, ClockZero: testStart}
}

func TestPlace(t *testing.T) {
	// The position was made a minute before the peer started, by a reader that began a minute before that.
	const began = -2 * time.Minute
	clock := Clock{ID: 1, Zero: -time.Hour}
	for name, test := range map[string]struct {
		s         Situation
		wrongBy   time.Duration // the wall clock of the position's peer
		wantHow   Method
		wantFlaw  Flaw
		wantSince time.Duration
	}{
		"a known clock":                 {s: Situation{Clock: clock, ClockKnown: true}, wantHow: ByClock, wantSince: began - Slack/2},
		"a known clock, a wrong wall":   {s: Situation{Clock: clock, ClockKnown: true}, wrongBy: time.Hour, wantHow: ByClock, wantSince: began - Slack/2},
		"a private clock, at first":     {s: Situation{Clock: clock, ClockKnown: true, ClockPrivate: true, MayLearnMore: true}, wantHow: Wait},
		"a reading that is far too low": {s: Situation{Clock: Clock{ID: 1}, ClockKnown: true}, wantHow: AtStart, wantFlaw: UnknownPast, wantSince: -2 * testRetain},
		"an unknown clock, at first":    {s: Situation{MayLearnMore: true}, wantHow: Wait},
		"an unknown clock":              {s: Situation{CoveredSince: -time.Hour}, wantHow: AtStart, wantFlaw: UnknownPast, wantSince: -2 * testRetain},
		"an unknown clock, once placed": {s: Situation{Placed: true}, wantHow: Unchanged},
		"old peers that ran then":       {s: Situation{CoveredSince: -time.Hour, Mixed: true}, wantHow: ByWallClock, wantSince: began - Slack/2},
		"old peers that started later":  {s: Situation{Mixed: true}, wantHow: ByWallClock, wantFlaw: UnknownPast, wantSince: began - Slack/2},
		"old peers, a wrong wall":       {s: Situation{CoveredSince: -time.Hour, Mixed: true}, wrongBy: time.Hour, wantHow: AtStart, wantFlaw: WrongClock, wantSince: -2 * testRetain},
	} {
		wall := testStart.Add(test.wrongBy)
		p := position.Fields{Made: wall.Add(-time.Minute), Since: wall.Add(began), Clock: clock.ID, ClockZero: wall.Add(clock.Zero)}
		s := test.s
		s.Started = testStart
		s.Retain = testRetain
		s.Joined = true
		if got := Place(&p, s); got.Method != test.wantHow || got.Flaw != test.wantFlaw || got.Since != test.wantSince {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestAPlacementMovesEveryTimeAndHidesNothingAfterTheReadersReturn(t *testing.T) {
	const s, m = time.Second, time.Minute
	for name, c := range map[string]struct {
		lag     time.Duration // how much later this peer dates the clock's zero
		made    time.Duration
		crowded bool
		disks   bool
		want    Window
		shift   time.Duration
	}{
		"the same wall clock":      {made: -m, want: Window{-3*m - s, -4 * m, -3 * m, Slack}},
		"another wall clock":       {lag: -9 * m, made: -m, want: Window{-12*m - s, -13 * m, -12 * m, Slack}, shift: -9 * m},
		"a reading was delayed":    {lag: 1500 * time.Millisecond, made: -m, want: Window{-3 * m, -4*m + 1500*time.Millisecond, -3 * m, Slack}, shift: 1500 * time.Millisecond},
		"it was delayed a little":  {lag: Reorder, made: -m, want: Window{-3*m - s + Reorder, -4*m + Reorder, -3 * m, Slack}, shift: Reorder},
		"the wall clock is wrong":  {lag: Slack, made: -m, want: Window{-3*m + s, -4*m + Slack, -3*m + Slack, Slack}, shift: Slack},
		"a crowded position":       {lag: s, made: -m, crowded: true, want: Window{-3*m - s + DateError, -4*m + s, -3*m - s + DateError, Slack}, shift: s},
		"a jump is yet to be told": {lag: 2 * m, made: -m, disks: true, want: Window{-2*m - s, -3 * m, -2 * m, Slack}, shift: m},
	} {
		p := positionAt(c.made, 1)
		p.Since = testStart.Add(-3 * m)
		p.ReportFrom = testStart.Add(-4 * m)
		p.Crowded = c.crowded
		got := Place(&p, Situation{Started: testStart, Retain: testRetain, Clock: Clock{ID: 1, Zero: c.lag}, ClockKnown: true, Joined: true, AmongDisks: c.disks})
		uncertainFrom := map[bool]time.Duration{false: Never, true: c.made + c.shift - Slack}[c.crowded]
		if got != (Placement{Window: c.want, Method: ByClock, Shift: c.shift, Ahead: c.lag - c.shift, UncertainFrom: uncertainFrom}) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}

	future := positionAt(time.Hour, 0)
	future.Made = testStart.Add(m + Slack)
	at := Situation{Started: testStart, Retain: testRetain, ResumedAt: m, Joined: true}
	if got := Place(&future, at); got.Window != (Window{m, m, m, 0}) || got.Flaw != NoFlaw {
		t.Errorf("times in the future are placed %+v", got)
	}
	future.Made = future.Made.Add(1)
	want := Placement{Window: Window{m - 2*testRetain, m - 2*testRetain, m - testRetain, 0}, Method: AtStart, Flaw: WrongClock, Shift: -Slack - 1, UncertainFrom: Never}
	if got := Place(&future, at); got != want {
		t.Errorf("a position from the future is placed %+v, want %+v", got, want)
	}
	at.Joined = false
	if got := Place(new(positionAt(-m, 99)), at); got.Method != ByWallClock || got.Flaw != NoFlaw {
		t.Errorf("a log without a mesh places %+v", got)
	}
}
