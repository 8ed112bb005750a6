package journal

import (
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// newStart is the position of a reader that begins at a peer which has run for an hour, and has the given messages.
func newStart(made time.Time, last map[wire.Origin]uint64) Position {
	p := NewPosition(made.Add(-time.Hour), testRetain)
	for origin, seq := range last {
		p.Read(origin, seq, made)
	}
	p.start = made
	p.clock = 1
	p.zero = made.Add(-time.Hour)
	p.Stamp(made)
	return p
}

func TestAWidenedPositionSkipsOnlyWhatBothSkip(t *testing.T) {
	made := time.Unix(1e9, 0)
	p := newStart(made, map[wire.Origin]uint64{anna: 7, ben: 2, self: 4})
	other := newStart(made, map[wire.Origin]uint64{anna: 5, ben: 3})
	Widen(&p, &other)
	saved, err := ParsePosition(p.String())
	if err != nil {
		t.Fatal(err)
	}
	for origin, last := range map[wire.Origin]uint64{anna: 5, ben: 2, self: 0} {
		for seq := uint64(1); seq < 9; seq++ {
			if covers := saved.Covers(&Message{Origin: origin, Seq: seq}); covers != (seq <= last) {
				t.Errorf("it covers number %d of %s: %t, want all up to %d", seq, origin, covers, last)
			}
		}
	}
	want := made.Add(-timing.OrderError)
	for name, got := range map[string]time.Time{"Made": saved.Made, "since": saved.since, "start": saved.start, "complete": saved.complete} {
		if !got.Equal(want) {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
}

func TestAWidenedPositionKeepsItsHistory(t *testing.T) {
	made := time.Unix(1e9, 0)
	since := made.Add(-time.Minute)
	p := NewPosition(since, testRetain)
	p.Stamp(made)
	other := newStart(made, nil)
	Widen(&p, &other)
	if !p.since.Equal(since) || !p.start.Equal(since) {
		t.Errorf("it begins at %v and reports losses from %v, want %v", p.since, p.start, since)
	}
}
