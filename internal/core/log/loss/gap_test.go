package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestAGapIsProvenOnlyByAMessageThatTheReaderLacks(t *testing.T) {
	outage := gone(outagePublisher, 1, 0)
	for name, c := range map[string]struct {
		notes  []wire.Note
		proven uint64
	}{
		"a message is gone":             {[]wire.Note{gone(7, 5, 0)}, 1},
		"two losses share the gap":      {[]wire.Note{gone(7, 5, 0), gone(8, 1, 0)}, 1},
		"a loss shares an outage's gap": {[]wire.Note{outage, gone(7, 5, 0)}, 1},
		"all peers were down":           {[]wire.Note{outage}, 0},
		"a table has overflowed":        {[]wire.Note{{Kind: wire.NoteDropped}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPeer(1)
			p.wait(time.Minute)
			from := p.position()
			p.wait(time.Minute)
			p.hear(c.notes...)
			r := p.resume(from)
			r.want(t, 0, 1)
			if r.ProvenGaps() != c.proven {
				t.Errorf("%d gaps are proven, want %d", r.ProvenGaps(), c.proven)
			}
		})
	}
}

func TestALossBeforeAReadOfHistoryIsNoProvenGap(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	p.hear(gone(7, 5, time.Second))
	r := &reader{Cursor: p.Tail(0, 0), at: p}
	r.Rewind(&p.Evidence, p, r)
	r.want(t, 0, 1)
	if r.ProvenGaps() != 0 {
		t.Error("the gap is proven")
	}
}

func TestALossWithinTheErrorOfTheReadersStartIsNoProvenGap(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	r := p.tail()
	r.Margin = time.Second
	p.hear(gone(7, 5, r.Margin/2))
	r.want(t, 0, 1)
	if r.ProvenGaps() != 0 {
		t.Error("the gap is proven")
	}
}
