package timing

import (
	"testing"
	"time"
)

func TestAMessageExpiresJustAfterTheRetentionAndStaysExpired(t *testing.T) {
	started := time.Unix(1e9, 0)
	line := NewTimeline(started, time.Hour)
	for _, step := range []struct {
		clock   time.Duration
		expired bool
	}{{minute + time.Hour, false}, {minute + time.Hour + 1, true}, {0, true}} {
		line.Advance(started.Add(step.clock))
		if line.HasExpired(minute) != step.expired {
			t.Errorf("when the clock shows %v, the message of the first minute has expired: %t", step.clock, !step.expired)
		}
	}
}

func TestAnAbsurdDateIsACenturyAway(t *testing.T) {
	line := NewTimeline(time.Unix(1e9, 0), time.Hour)
	if past, future := line.Instant(time.Time{}), line.Instant(time.Unix(1e12, 0)); past != LongAgo || future != Century {
		t.Errorf("the dates become %v and %v", past, future)
	}
}
