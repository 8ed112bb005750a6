package mesh

import (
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
	stamp := wire.Stamp{Clock: m.cfg.Clock, Peer: neighbor, Origin: e.Origin, Seq: e.Seq}
	age, measured := stamp.Age(e.Parent.Span, e.Start)
	if measured && !e.Estimated && m.cfg.Clock != "" && e.Delay < wire.MaxStampAge {
		e.Transit = age
		return
	}
	e.Transit = roundTrip / 2
	e.Estimated = true
}
