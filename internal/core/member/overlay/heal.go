package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// heal is the repair that is under way: from the loss of a link until the outgoing slots are filled again, or no
// candidate is left. Losses in the meantime belong to the same repair.
type heal struct {
	began   time.Time // zero: no repair is under way
	context wire.Context
	loss    Event         // the event for the end
	count   uint64        // repairs
	last    time.Duration // how long the last one took
}

func (h *heal) lost(o *Overlay, c *conn) {
	// An incoming link is the neighbor's to replace, unless it was all we had.
	if !h.began.IsZero() || o.out >= o.cfg.Links || !c.out && o.degree() > 1 {
		return
	}
	h.began, h.context = o.now, o.span(wire.Context{})
	h.loss = Event{Kind: Healed, Start: o.now, Context: shown(h.context), Link: shown(c.context), Conn: c.id,
		Peer: c.peer, Name: c.name, Addr: c.addr, LastHeard: c.heard}
	o.news()
}

// check ends the repair.
func (h *heal) check(o *Overlay) {
	if h.began.IsZero() {
		return
	}
	outcome := "linked"
	switch {
	case o.out >= o.cfg.Links:
	case slices.ContainsFunc(o.conns, filling) || o.someoneLeft():
		return
	case o.degree() > 0:
		outcome = "saturated"
		if o.degree() == 1 && o.knowsStranger() { // it may be a peer of ours that has started again, and the neighbor knows
			o.shuffleSoon(shuffleMin)
		}
	default:
		outcome = "alone"
	}
	e := h.loss
	e.End, e.Outcome = o.now, outcome
	e.Neighbors = o.degree()
	o.event(e)
	if o.degree() > 0 {
		h.count++
		h.last = o.now.Sub(h.began)
	}
	h.began, h.context, h.loss = time.Time{}, wire.Context{}, Event{}
}
