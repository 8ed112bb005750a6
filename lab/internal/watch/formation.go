package watch

import (
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/fleet"
)

const (
	// maxFormationMoves limits the recorded moves of each kind. Fifty peers make 2,450 discoveries.
	// The attribute hearsay.omitted counts the rest.
	maxFormationMoves = 4096

	stepAnnounce = "announce"
	stepDiscover = "discover"
)

// formation is the part of the Model that records how the mesh first formed. The peers' own spans
// of that time are scattered over many traces, and formation_trace.go gathers them in one.
type formation struct {
	roster *roster

	moves   map[string][]move // the announcements, discoveries and dials, by their kind
	omitted int               // how many moves exceeded maxFormationMoves
	faultAt time.Time         // when the first fault ended the formation; zero if none has
	closed  bool              // the first peers have all arrived
}

func newFormation(ros *roster) *formation {
	return &formation{roster: ros, moves: map[string][]move{}}
}

// takeSpan records a peer's first announcement, or its discovery of a new peer.
func (fo *formation) takeSpan(by runRef, a attrs, s *tracepb.Span, at time.Time) {
	x := move{peer: by.number, start: at, end: at, source: refOf(s)}
	switch {
	case s.Name == spanAnnounce && a.text(attrWhy) == "start":
		x.kind = stepAnnounce
	case s.Name == spanDiscover && a.text(attrReason) == "new-peer":
		x.kind = stepDiscover
		x.farName = fo.roster.foundName(a)
	default:
		return
	}
	fo.add(x)
}

func (fo *formation) add(x move) {
	switch {
	case fo.afterFault(x):
	case len(fo.moves[x.kind]) == maxFormationMoves:
		fo.omitted++
	default:
		fo.moves[x.kind] = append(fo.moves[x.kind], x)
	}
}

// takeFault ends the formation, because later dials belong to the fault's trace. An observed pause
// does not end it: peers that start on a busy machine look paused.
func (fo *formation) takeFault(f *Fault) {
	disturbs := f.deadly() || !f.Observed && f.Kind != fleet.Start
	if disturbs && fo.faultAt.IsZero() {
		fo.faultAt = f.at
	}
}

// admit reports whether a new peer is one of the first. It is, unless the lab has declared the mesh
// formed, a fault has happened, or no peer has started for a long time.
func (fo *formation) admit(at time.Time) bool {
	last := fo.roster.lastStart()
	if !fo.faultAt.IsZero() || !last.IsZero() && at.Sub(last) >= traceWithin {
		fo.close()
	}
	return !fo.closed
}

func (fo *formation) close() { fo.closed = true }

func (fo *formation) afterFault(x move) bool {
	return !fo.faultAt.IsZero() && !x.start.Before(fo.faultAt)
}

// complete reports whether the dials of all links have arrived as spans. A peer exports its spans
// in order, so its announcement and its earlier discoveries have then arrived too.
func (fo *formation) complete() bool {
	for _, x := range distinctDials(fo.moves[stepDial]) {
		if x.source == (SpanRef{}) && !fo.afterFault(x) {
			return false
		}
	}
	return true
}
