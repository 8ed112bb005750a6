package judge

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// guestKnownAfter is how soon a peer must know that a neighbor cannot be dialled. A dial-back takes one second, and the
// peer's clock may run at half speed.
const guestKnownAfter = 3 * time.Second

// NoteOverlayEvent checks that a peer prefers neighbors that can be dialled. A peer must not refuse such a neighbor as
// "full" while one of its inbound link slots is taken by a guest, which is a peer that cannot be dialled.
func (h *Host) NoteOverlayEvent(e *overlay.Event) {
	w := h.w
	if e.Kind != overlay.Accepted || e.Outcome != "referred" || e.Reason != wire.ReasonFull {
		return
	}
	refused := w.byID[e.Peer]
	if refused == nil || refused.options.Firewalled || refused.sendOnly() {
		return
	}
	// Both peers are stopping. The refused one may be dialling only to hand over its messages, which a stopping peer
	// rightly refuses.
	if refused.stopping && h.stopping {
		return
	}
	for _, l := range h.links {
		guest := w.byID[l.id]
		if guest != nil && guest.options.Firewalled && !l.out && w.now-l.since > guestKnownAfter {
			what := fmt.Sprintf("%s has no slot for %s, and gives one to %s, which cannot be dialled", h.Name, refused.Name, guest.Name)
			w.violateAt(h, nil, 0, "siphoner", what)
			return
		}
	}
}

// ShutOut returns a violation if a peer that cannot be dialled has no link, although it knows a peer with a free slot.
// Otherwise it returns nil.
func (w *World) ShutOut() *Violation {
	for _, guest := range w.hosts {
		if !guest.alive || !guest.firewalled || len(guest.links) > 0 || guest.sendOnly() {
			continue
		}
		known := guest.peer.Status().Known
		for _, h := range w.hosts {
			if !h.alive || h.firewalled || h.sendOnly() {
				continue
			}
			_, in := h.degree()
			if in < h.options.Serve && slices.ContainsFunc(known, func(k wire.Candidate) bool { return k.ID == h.id }) {
				what := fmt.Sprintf("%s cannot be dialled and has no link, though %s has a free slot", guest.Name, h.Name)
				return &Violation{Rule: "shut-out", Host: guest, What: what}
			}
		}
	}
	return nil
}
