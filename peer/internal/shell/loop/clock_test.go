package loop

import (
	"testing"
	"time"
)

// Messages grow old while the machine sleeps, though the clock of the package time stands still then.
func TestSleepingMachine(t *testing.T) {
	c := newClock()
	begun := c.Now()
	c.asleep = func() time.Duration { return c.asleepAtStart + 8*time.Hour }
	c.drift = -8 * time.Hour // as if the wall clock had gone on
	c.check()
	if passed := c.Now().Sub(begun).Round(time.Hour); passed != 8*time.Hour {
		t.Errorf("after eight hours of sleep, %v have passed", passed)
	}
}
