package loop

import (
	"testing"
	"time"
)

func TestEachDeadlineGetsATurnWhicheverTimerWaitsForIt(t *testing.T) {
	var due time.Time
	reached := make(chan struct{}, 1)
	l := idle()
	l.steps.EndTurn = func() time.Duration {
		if left := time.Until(due); left > 0 {
			return left
		}
		if !due.IsZero() {
			due = time.Time{}
			reached <- struct{}{}
		}
		return time.Hour
	}
	l.UseKernelTimer()
	go Run[int](l, nil, nil)
	defer l.Stop()
	for _, wait := range []time.Duration{10 * shortWait, shortWait / 2, 5 * shortWait, 5 * shortWait, 0} {
		l.Tell(func(time.Time) { due = time.Now().Add(wait) })
		select {
		case <-reached:
		case <-time.After(time.Minute):
			t.Fatalf("no turn has followed a wait of %v", wait)
		}
	}
}
