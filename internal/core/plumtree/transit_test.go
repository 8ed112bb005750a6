package plumtree

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestAStallDoesNotMoveTheOffsetAndDriftDoes(t *testing.T) {
	const ms = time.Millisecond
	// A CLOCK has shown 0 at our time 0. The last PING that was answered left at pinged.
	for _, test := range []struct {
		name              string
		pinged, shown, at time.Duration
		want              time.Duration
	}{
		{"jitter", 0, 100 * ms, 104 * ms, 4 * ms},
		{"a slow clock", 0, 10_000 * ms, 11_000 * ms, 1000 * ms},
		{"clocks that chrony slews apart", 0, 1100 * ms, 1300 * ms, 200 * ms},
		{"a fast clock", 0, 1000 * ms, 900 * ms, -100 * ms},
		{"a stall", 0, 1000 * ms, 3000 * ms, 1 * ms},
		{"a clock that stood still", 2000 * ms, 100 * ms, 2100 * ms, 1900 * ms},
	} {
		l := &link{transit: newTransit(0)}
		l.onClock(0, 0)
		l.transit.sentAfter = test.pinged
		l.onClock(test.shown, test.at)
		if l.in.offset != test.want {
			t.Errorf("%s: the offset is %v, want %v", test.name, l.in.offset, test.want)
		}
	}
}

func TestAGuessOfTheDriftIsCorrectedAfterTheStall(t *testing.T) {
	const ms = time.Millisecond
	l := &link{transit: newTransit(0)}
	l.onClock(0, 0)
	// The far side's clock begins to lose a tenth, and two CLOCKs wait in one queue.
	l.onClock(1000*ms, 2340*ms)
	l.onClock(2000*ms, 2340*ms)
	if l.in.offset != 2*ms {
		t.Errorf("in the stall the offset is %v, want 2ms", l.in.offset)
	}
	l.onClock(2200*ms, 2420*ms)
	if l.in.offset != 220*ms {
		t.Errorf("after it the offset is %v, want 220ms", l.in.offset)
	}
}

// Otherwise the messages in a stall would seem older than they are, and a newcomer would take them for history.
func TestASlowClockDriftsOnDuringAStall(t *testing.T) {
	l := &link{transit: newTransit(0)}
	for i := range time.Duration(20) {
		l.onClock(i*time.Second, i*1100*time.Millisecond)
	}
	l.onClock(20*time.Second, 25*time.Second)
	if got := l.in.offset.Round(time.Millisecond); got != 2*time.Second {
		t.Errorf("the offset is %v, want 2s", got)
	}
}

// After a long silence, a delay of the next CLOCK looks like drift. A handover must not take the oldest message for newer then.
func TestADelayedClockDatesNothingLater(t *testing.T) {
	c := newTalk(t, 1)
	c.tree.Time(1)
	c.tree.Asked(1)
	c.tree.Answered(1, true)
	c.bytes(1, wire.AppendClock(nil, c.clock(0)))
	shown := c.clock(time.Second)
	want := c.tree.Dated(1, shown)
	c.wait(10 * time.Second)
	c.bytes(1, wire.AppendClock(nil, c.clock(200*time.Millisecond)))
	if got := c.tree.Dated(1, shown); got != want {
		t.Errorf("the time is %v, and was %v", got, want)
	}
}
