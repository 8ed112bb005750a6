package tick

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkIsDueOnACommonTick(t *testing.T) {
	const ms = time.Millisecond
	for _, test := range []struct{ now, period, due time.Duration }{
		{0, Every, 2000 * ms},
		{300 * ms, Every, 2000 * ms},
		{1999 * ms, Every, 2000 * ms},
		{2000 * ms, Every, 4000 * ms},
		{2003 * ms, Every, 4000 * ms},
		{2003 * ms, time.Second, 3000 * ms},
		{3003 * ms, time.Second, 4000 * ms},
		{3003 * ms, 10 * time.Second, 12000 * ms},
		// Work with a long period must not run soon after its start.
		{time.Hour - ms, time.Hour, 2*time.Hour - Every},
	} {
		if due := test.now + untilNext(test.now, test.period); due != test.due {
			t.Errorf("at %v, work with a period of %v is due at %v, want %v", test.now, test.period, due, test.due)
		}
	}
}

func TestVirtualTimeHasWholePeriods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if wait := Next(time.Second); wait != time.Second {
			t.Errorf("the wait is %v, so it depends on when the tests began", wait)
		}
	})
}
