package sim

import (
	"slices"
	"time"
)

// whole finds the instant at which the living peers are one good mesh. To look at every peer after every event would take
// too long, so it looks again only when a peer that was in the way gains or loses a link.
type whole struct {
	w        *World
	at       time.Duration // when it was; negative while it is not
	inTheWay []int         // their numbers minus one; nil after a fault: then any peer may be
}

func newWhole(w *World) *whole {
	x := &whole{w: w, at: -1}
	x.look()
	return x
}

func (x *whole) observe(h *Host, o *Observation) {
	switch {
	case x.at >= 0:
	case o.Fault != "":
		x.inTheWay = nil
	case o.Link != nil && (x.inTheWay == nil || slices.Contains(x.inTheWay, h.Number-1)):
		x.look()
	}
}

func (x *whole) look() {
	why, inTheWay := x.w.judge.Topology().Flaw()
	if x.inTheWay = inTheWay; why == "" {
		x.at = x.w.Now()
	}
}
