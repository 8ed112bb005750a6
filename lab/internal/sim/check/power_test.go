package check

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/sim"
)

// firstPublisher counts what readers get of the publisher that speaks first, and what they are told.
type firstPublisher struct {
	read, missed int
	gap          bool
	lastAt       time.Duration
}

func (f *firstPublisher) Observe(w *sim.World, _ *sim.Host, o *sim.Observation) {
	var n int
	switch _, err := fmt.Sscanf(o.Told, "is told that it missed %d", &n); {
	case o.Read != nil && o.Read.Origin == w.Ledger.Speakers[0].Origin:
		f.read++
		f.lastAt = w.Now()
	case err == nil:
		f.missed += n
	case strings.HasPrefix(o.Told, "is told of a gap"):
		f.gap = true
	}
}

// The judge excuses what it cannot be sure of. Here each blackout has its exact result.
func TestWhatAReaderGetsAfterABlackout(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	for _, test := range []struct {
		file        string
		least, sent int // it reads at least so many, and is told of the others of those sent
		gap         bool
		by          time.Duration
	}{
		{"blackout_of_a_lone_peer", 50, 50, false, 3*day + 10*time.Millisecond},
		{"blackout_and_a_clock_ahead", 3, 3, false, time.Hour + 12*time.Second},
		{"blackout_and_returns_days_apart", 13, 13, false, 3*day + 122*time.Second},
		{"blackout_of_peers_without_disks", 0, 0, true, 0},
		{"blackout_and_the_last_record_damaged", 0, 0, true, 0},
		{"blackout_and_all_disks_damaged", 2998, 3000, false, 55 * time.Second},
		{"blackout_and_all_await_the_beginning", 110, 500, false, 30 * time.Second},
	} {
		text, err := os.ReadFile(filepath.Join("testdata", "found", test.file+".txt"))
		if err != nil {
			t.Fatal(err)
		}
		s, err := Parse(string(text))
		if err != nil {
			t.Fatal(err)
		}
		var got firstPublisher
		end := s.End + time.Minute
		s.End = end
		s.Run(Options{Watch: []sim.Watcher{until{end, &got}}})
		told := got.read+got.missed == test.sent || got.gap && test.gap
		if got.read < test.least || !told || got.gap != test.gap || got.lastAt > test.by {
			t.Errorf("%s: the reader has %+v, want %+v", test.file, got, test)
		}
	}
}

// until passes on what happens before a time.
type until struct {
	end time.Duration
	sim.Watcher
}

func (u until) Observe(w *sim.World, h *sim.Host, o *sim.Observation) {
	if w.Now() < u.end {
		u.Watcher.Observe(w, h, o)
	}
}
