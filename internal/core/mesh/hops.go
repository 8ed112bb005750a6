package mesh

import (
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// timeHops sets the transit time of each traced message that has arrived. The broadcast cannot do that itself, because it
// knows neither the neighbors' IDs nor the links' round-trip times.
func (m *Mesh) timeHops(events []plumtree.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Processed {
			m.timeHop(e)
		}
	}
}

// timeHop measures the transit time if the neighbor shares this peer's clock. Otherwise it takes half of the link's round trip.
func (m *Mesh) timeHop(e *plumtree.Event) {
	neighbor, roundTrip := m.overlay.FarSide(e.Conn)
	age, measured := m.parentAge(e, neighbor)
	if measured && !e.Estimated {
		e.Transit = age
		return
	}
	e.Transit = roundTrip / 2
	e.Estimated = true
	if !measured {
		age, measured = m.parentAge(e, e.Origin.ID()) // The neighbor may have made no span.
	}
	if measured {
		e.Transit = min(e.Transit, age) // An estimate must not start the hop before its parent.
	}
}

// parentAge returns how long before a hop's arrival its parent span was stamped. It returns false
// unless the given peer made that span, and shares this peer's clock.
func (m *Mesh) parentAge(e *plumtree.Event, peer wire.ID) (time.Duration, bool) {
	if m.cfg.Clock == "" || e.Delay >= wire.MaxStampAge {
		return 0, false
	}
	stamp := wire.Stamp{Clock: m.cfg.Clock, Peer: peer, Origin: e.Origin, Seq: e.Seq}
	return stamp.Age(e.Parent.Span, e.Start)
}
