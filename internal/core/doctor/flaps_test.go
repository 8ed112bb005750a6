package doctor

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestFlaps(t *testing.T) {
	type link struct {
		peer              wire.ID
		up, down          int // seconds
		missing, received uint64
	}
	const timeout = wire.ReasonTimeout
	for _, test := range []struct {
		name   string
		reason wire.Reason
		links  []link
		words  string // empty for no warning
	}{
		{"one peer, three times", timeout, []link{{"b", -900, 0, 0, 1}, {"b", 1, 4, 0, 2}, {"b", 5, 8, 0, 3}}, "are flapping: "},
		{"resets", wire.ReasonReset, []link{{"b", 0, 1, 0, 0}, {"b", 1, 4, 0, 0}, {"b", 5, 8, 0, 0}}, "are flapping: "},
		{"stuck behind any peer", timeout, []link{{"a", 0, 3, 1, 7}, {"b", 4, 7, 2, 7}, {"c", 8, 11, 3, 7}}, "without progress"},
		{"only twice", timeout, []link{{"b", 0, 3, 1, 0}, {"b", 4, 7, 1, 0}}, ""},
		{"far apart", timeout, []link{{"b", 0, 3, 1, 0}, {"b", 4, 70, 1, 0}, {"b", 71, 74, 1, 0}}, ""},
		{"neighbors fail together", timeout, []link{{"a", 0, 9, 1, 0}, {"b", 0, 9, 1, 0}, {"c", 0, 9, 1, 0}}, ""},
		{"neighbors fail in turn, and messages come", timeout, []link{{"a", 0, 3, 1, 1}, {"b", 4, 7, 1, 2}, {"c", 8, 11, 1, 3}}, ""},
		{"neighbors fail in turn, and nothing is awaited", timeout, []link{{"a", 0, 3, 0, 0}, {"b", 4, 7, 0, 0}, {"c", 8, 11, 0, 0}}, ""},
		{"neighbors are killed in turn", wire.ReasonEOF, []link{{"a", 0, 3, 1, 0}, {"b", 4, 7, 1, 0}, {"c", 8, 11, 1, 0}}, ""},
		{"links are given up", wire.ReasonRoom, []link{{"b", 0, 3, 1, 0}, {"b", 4, 7, 1, 0}, {"b", 8, 11, 1, 0}}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var flaps Flaps
			var now time.Time
			for _, l := range test.links {
				now = t0.Add(time.Duration(l.down) * time.Second)
				up := t0.Add(time.Duration(l.up) * time.Second)
				flaps.Lost(Loss{Peer: l.peer, Reason: test.reason, Up: up, Down: now, Missing: l.missing, Received: l.received})
			}
			f, flapping := flaps.Explain(now)
			if flapping != (test.words != "") || !strings.Contains(f.Text, test.words) {
				t.Errorf("it says %q, want %q", f.Text, test.words)
			}
			if _, flapping := flaps.Explain(now.Add(flapWithin)); flapping {
				t.Error("the warning does not end")
			}
		})
	}
}
