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

// converse sends a reading from one end, and then each answer that is due. delay returns the time in
// transit of the nth reading. converse returns when the last reading arrives, and how many were sent.
func converse(from, to *Clock, now time.Duration, delay func(n int) time.Duration) (time.Duration, int) {
	const endless = 1000
	for n := range endless {
		reading := from.Reading(now)
		now += delay(n)
		to.Take(now, reading)
		if !to.AnswerDue() {
			return now, n + 1
		}
		from, to = to, from
	}
	return now, endless
}

func wantTight(t *testing.T, now, within time.Duration, ends ...*Clock) {
	t.Helper()
	for i, c := range ends {
		if left, known := c.TimeLeft(now, FormatTime(now)); !known || left > 0 || left < -within {
			t.Errorf("end %d is wrong by %v, want at most %v", i, -left, within)
		}
	}
}

func TestTheBoundsAreTightTwoRoundTripsAfterASlowStart(t *testing.T) {
	const oneWay = 40 * time.Millisecond
	for slow := range 2*maxSlowAnswers - 1 {
		var here, there Clock
		now, sent := converse(&here, &there, 0, func(n int) time.Duration {
			if n < slow {
				return 3 * time.Second
			}
			return oneWay
		})
		if sent > slow+4 {
			t.Errorf("%d readings follow %d slow ones", sent-slow, slow)
		}
		wantTight(t, now, oneWay, &here, &there)
		if _, sent := converse(&here, &there, now, func(int) time.Duration { return time.Minute }); sent > 1 {
			t.Errorf("after %d slow readings, a later stall causes %d answers", slow, sent-1)
		}
	}
}

func TestASlowLineGetsFewAnswersAndOnePingRepairsItsBounds(t *testing.T) {
	const oneWay = 40 * time.Millisecond
	slow := func(int) time.Duration { return 3 * time.Second }
	var here, there Clock
	now, sent := converse(&here, &there, 0, slow)
	if sent > 2*maxSlowAnswers+1 {
		t.Errorf("the ends send %d readings", sent)
	}
	now, sent = converse(&here, &there, now, slow)
	if sent > 1 {
		t.Errorf("a later reading causes %d answers", sent-1)
	}
	there.Take(now+oneWay, here.Reading(now)) // The far end answers each ping.
	now, _ = converse(&there, &here, now+oneWay, func(int) time.Duration { return oneWay })
	wantTight(t, now, oneWay, &here, &there)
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

func TestPingsCarryReadingsSeldomUnlessMessagesExpire(t *testing.T) {
	var c Clock
	var now time.Duration
	readingsIn := func(span time.Duration) (count int) {
		for end := now + span; now < end; {
			now += 10 * time.Second
			if c.Ping(now) {
				count++
			}
		}
		return count
	}
	for _, use := range []func(){func() {}, func() { c.Expiry(now, time.Second) }, func() { c.TimeLeft(now, "1") }} {
		use()
		if busy, idle := readingsIn(time.Minute), readingsIn(time.Hour); busy != 6 || idle != 6 {
			t.Errorf("%d readings in the first minute, and %d in the next hour, want 6 each", busy, idle)
		}
	}
}
