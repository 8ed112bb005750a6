package bridging

import (
	"testing"
	"time"
)

func TestTimeInTransitCountsHoweverTheClocksDiffer(t *testing.T) {
	const oneWay, life, pingEvery = 40 * time.Millisecond, 2 * time.Second, 10 * time.Second
	// Each function converts our time to that of the other end.
	for name, theirs := range map[string]func(time.Duration) time.Duration{
		"a year ahead": func(t time.Duration) time.Duration { return t + 365*24*time.Hour },
		"fast":         func(t time.Duration) time.Duration { return t + t/1000 },
		"slow":         func(t time.Duration) time.Duration { return t - t/1000 },
		"once stopped": func(t time.Duration) time.Duration { return t - min(t, 15*time.Second) },
	} {
		var here, there Clock
		var now time.Duration
		for ; now < 24*time.Hour; now += pingEvery {
			there.Take(theirs(now+oneWay), here.Reading(now))
			here.Take(now+2*oneWay, there.Reading(theirs(now+oneWay)))
		}
		for _, transit := range []time.Duration{oneWay, 12 * time.Second} {
			arrival := now + transit
			// A reading that has waited in the same stall must not hide the stall.
			ourReading := here.Reading(now)
			here.Take(arrival, there.Reading(theirs(now)))
			there.Take(theirs(arrival), ourReading)
			leftHere, knownHere := here.TimeLeft(arrival, FormatTime(theirs(now)+life))
			leftThere, knownThere := there.TimeLeft(theirs(arrival), FormatTime(now+life))
			for _, left := range []time.Duration{leftHere, leftThere} {
				if want := life - transit; !knownHere || !knownThere || (left-want).Abs() > 2*oneWay {
					t.Errorf("%s: after %v in transit %v are left, want %v", name, transit, left, want)
				}
			}
			now = arrival + pingEvery
			there.Take(theirs(now), here.Reading(now-oneWay))
			here.Take(now+oneWay, there.Reading(theirs(now)))
			now += oneWay
		}
	}
}

func TestAnInvalidTimeIsIgnored(t *testing.T) {
	for _, text := range []string{"", "soon", "1.5", "9223372036854775807", "-9223372036854775808"} {
		var c Clock
		if c.Take(0, text) {
			t.Errorf("%q is taken for a reading", text)
		}
		c.Take(0, "0 "+text)
		if left, known := c.TimeLeft(0, "1000"); known {
			t.Errorf("%q gives an offset, and %v are left", text, left)
		}
		c.Take(0, "0 0")
		if left, known := c.TimeLeft(0, text); known {
			t.Errorf("%q is taken for an expiry in %v", text, left)
		}
	}
}
