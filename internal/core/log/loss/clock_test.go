package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestTheFirstReadingOfAUsedClockAllowsForAStalledLink(t *testing.T) {
	const known, unknown = 1, 2
	for name, c := range map[string]struct {
		kind            wire.NoteKind
		clock           uint64
		onItsWay, older time.Duration
	}{
		"the link answers each ping":  {wire.NoteUsed, unknown, time.Second, 0},
		"it has stalled":              {wire.NoteUsed, unknown, 3 * time.Second, 2 * time.Second},
		"it has a long backlog":       {wire.NoteUsed, unknown, time.Minute, 3 * time.Second},
		"the peer has a reading":      {wire.NoteUsed, known, 3 * time.Second, 0},
		"no position names the clock": {wire.NoteClock, unknown, 3 * time.Second, 0},
	} {
		note := newPeer(known).DateClock(wire.Note{Kind: c.kind, Subject: c.clock, Age: time.Hour}, c.onItsWay)
		if got := note.Age - time.Hour; got != c.older {
			t.Errorf("%s: the clock is taken for %v older, want %v", name, got, c.older)
		}
	}
}
