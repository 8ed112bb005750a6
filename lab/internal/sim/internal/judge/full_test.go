package judge

import (
	"testing"
	"time"

	"hearsay/internal/core/log/position"
)

func TestExpiredMarksAreRecognizedAfterAChangeOfTheMeshClock(t *testing.T) {
	const day = 24 * time.Hour
	for _, test := range []struct {
		name    string
		span    time.Duration
		dropped bool
	}{
		{"the start has not moved", 25 * day, false},
		{"it has moved less than an expiry moves it", 24 * day, false},
		{"it has moved by half the retention time", 21 * day, true},
		{"the position is too young for an expiry", 8 * day, false},
	} {
		made := time.Unix(1e9, 0)
		facts := positionFacts{clock: 1}
		facts.noteStart(&position.Fields{Clock: 2, Made: made, Since: made.Add(-test.span), ReportFrom: made}, 25*day, 8*day)
		if facts.droppedOld != test.dropped {
			t.Errorf("%s: marks count as dropped: %t, want %t", test.name, facts.droppedOld, test.dropped)
		}
	}
}
