package simfleet

import (
	"cmp"
	"fmt"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/plumtree"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
	"hearsay/peer/api"
)

// watcher is the fleet as the simulator sees it, with the fleet's mu held.
type watcher Fleet

// Observe turns what a peer's core said into events of the fleet, and into spans.
func (x *watcher) Observe(_ *sim.World, h *sim.Host, o *sim.Observation) {
	if h == nil || h.Number > len(x.places) {
		return
	}
	f := (*Fleet)(x)
	p := f.places[h.Number-1]
	f.spans.observe(p, o)
	switch {
	case o.Fault == "start":
		f.note(p, fleet.Event{Kind: fleet.Started, Far: string(h.ID())})
	case o.Delivery != nil:
		f.note(p, fleet.Event{Kind: fleet.Delivered, Message: message(*o.Delivery)})
	case o.Transient != nil:
		f.note(p, fleet.Event{Kind: fleet.Delivered, Message: message(*o.Transient)})
	case o.Link != nil:
		f.link(p, o.Link)
	case o.Overlay != nil:
		f.overlay(p, o.Overlay)
	case o.Broadcast != nil && o.Broadcast.Kind == plumtree.Published:
		f.traced = o.Broadcast.Context
	case o.Broadcast != nil && o.Broadcast.Kind == plumtree.Lost:
		e := o.Broadcast
		f.log(p, "messages %d to %d of %s are no longer available: %s", e.From, e.Seq, e.Origin, e.Reason)
	case o.Announced != nil:
		p.sent++
	}
}

func (f *Fleet) log(p *place, format string, args ...any) {
	f.note(p, fleet.Event{Kind: fleet.Log, Reason: fmt.Sprintf(format, args...)})
}

func (f *Fleet) link(p *place, e *overlay.Effect) {
	kind, reason := fleet.LinkDown, string(e.Reason)
	if e.Action == overlay.Up {
		kind, reason = fleet.LinkUp, "in"
		if e.Link.Out {
			reason = "out"
		}
	}
	f.note(p, fleet.Event{Kind: kind, Far: string(e.Link.ID), Reason: reason})
}

func (f *Fleet) overlay(p *place, e *overlay.Event) {
	switch e.Kind {
	case overlay.Rooted:
		f.note(p, fleet.Event{Kind: fleet.Rooted, Far: string(e.Peer)})
	case overlay.Healed:
		f.note(p, fleet.Event{Kind: fleet.Healed, Took: e.End.Sub(e.Start), Reason: e.Outcome})
	case overlay.Dialled:
		f.log(p, "dialled %s for a %v by %s: %s %s", e.Addr, e.Purpose, e.By, e.Outcome, e.Reason)
	case overlay.Accepted:
		f.log(p, "was dialled by %s for a %v: %s %s", cmp.Or(e.Name, e.Peer.Short()), e.Purpose, e.Outcome, e.Reason)
	}
}

func (f *Fleet) lookAtLinks() {
	for _, p := range f.places {
		if !p.host.Alive() || p.host.Paused() {
			continue
		}
		s := p.host.Status()
		now := make(map[string]bool, len(s.Links))
		for _, l := range s.Links {
			id := string(l.ID)
			now[id] = l.Eager
			if was, known := p.eager[id]; known && was == l.Eager {
				continue
			}
			kind := fleet.LinkLazy
			if l.Eager {
				kind = fleet.LinkEager
			}
			f.note(p, fleet.Event{Kind: kind, Far: id})
		}
		p.eager = now
	}
}

func message(m journal.Message) *fleet.Message {
	told := api.ToMessage(&m)
	return &told
}
