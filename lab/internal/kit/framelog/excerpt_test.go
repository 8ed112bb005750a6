package framelog

import (
	"strings"
	"testing"
)

func TestAnExcerptSurroundsItsMoment(t *testing.T) {
	const fits = 1024 // packets
	frames := []Frames{{Text: strings.Repeat("x", maxBodyBytes/fits)}}
	for name, c := range map[string]struct{ around, first, last float64 }{
		"at the start":  {10, 1, fits},
		"in the middle": {5000, 5001 - fits/2, 5000 + fits/2},
		"at the end":    {9990, 10_001 - fits, 10_000},
	} {
		e := Excerpt{Around: c.around}
		for sent := 1.0; sent <= 10_000; sent++ {
			e.Add(Packet{Sent: sent, Frames: frames})
		}
		if len(e.Packets) != fits || e.Packets[0].Sent != c.first || e.Packets[fits-1].Sent != c.last {
			t.Errorf("%s: %d packets from %v on, want %v to %v", name, len(e.Packets), e.Packets[0].Sent, c.first, c.last)
		}
	}
}
