package overlay

import (
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A guest is a peer that uses other peers' incoming slots but may offer none in return. Either it cannot be dialled, or it
// accepts fewer links than it opens. Incoming slots are assigned by these rules:
//
//   - Any guest may take a slot within the guests' share (see guestPart).
//   - A guest that is not connected to our part of the mesh may take any free slot.
//   - A guest that has no link may evict a guest that has another link.
//   - A peer that is not a guest may evict any guest.
//
// The accepting peer decides from the link counts in the guest's HELLO. These are stale if the guest has dialled several peers
// concurrently. So the accepting peer marks a slot that exceeds the guests' share, and the guest declines that slot if it no
// longer needs it.
//
// A guest never loses its last link to another guest. This keeps guests from evicting each other endlessly when slots are
// scarce.

// guestPart sets the share of the incoming slots that guests may always use: one slot in six. A guest is a peer that cannot
// be dialled, or that accepts fewer links than it opens.
const guestPart = 6

// beyondShareMark is a flag in the purpose field of the accepting peer's HELLO. It tells a guest that its slot exceeds the
// share that is set aside for guests. Reusing PurposeVerify is safe: a dial for a link never has this purpose.
const beyondShareMark = wire.PurposeVerify

// isVerifiedServer reports whether the remote peer of c is known not to be a guest. Such a peer has answered a dial at its
// address, and accepts at least as many links as it opens.
func (o *Overlay) isVerifiedServer(c *conn) bool {
	p := o.at(c.addr)
	return p != nil && p.met && p.id == c.peer && c.serves() || planted.On(planted.ServeSiphoners)
}

func (c *conn) serves() bool { return c.hello.Slots.Serve >= c.hello.Slots.Links }

// isGuest reports whether c is an incoming link from a peer that is not yet verified to accept enough links itself.
func (c *conn) isGuest() bool { return c.state == up && !c.out && !c.vouched }

// guestsFull reports whether guests have used up their share of the incoming slots, or no slot is free. It does not count old,
// the link that is being replaced.
func (o *Overlay) guestsFull(old *conn) bool {
	guests := 0
	for _, l := range o.conns {
		if l.isGuest() && l != old {
			guests++
		}
	}
	return o.taken(old) >= o.cfg.Serve || guests >= max(1, o.cfg.Serve/guestPart)
}

// roomForGuest reports whether the guest on c gets a slot although guestsFull is true. It may evict another guest to free the
// slot.
func (o *Overlay) roomForGuest(c, old *conn) bool {
	alone := c.hello.Slots.Degree() == 0
	if o.taken(old) < o.cfg.Serve {
		// Peers behind the same firewall link to each other first, so a guest with links may still be outside our partition. A
		// guest that replaces its existing link needs no additional slot.
		return alone || o.apart(c.hello.Root, c.hello.RootSeq) || old != nil && !old.out
	}
	// Only a peer without links may evict a guest, and only with an urgent request, of which it makes one at a time. With
	// concurrent requests it could evict one guest from all its links, and that guest would then evict it in turn.
	if !alone || c.purpose != wire.PurposeUrgent {
		return false
	}
	victim := o.guestToEvict()
	if victim == nil || victim.slots.Out < 2 {
		return false
	}
	c.priority = true
	o.refer(victim, wire.ReasonSiphoner, o.referral(victim, nil))
	return true
}

// declines reports whether we should close c, a connection that we dialled. We do so if it got a slot beyond the guests' share,
// although another link already connects us to that part of the mesh.
func (o *Overlay) declines(c, old *conn) bool {
	if c.hello.Purpose != beyondShareMark || o.degree() == 0 || old != nil {
		return false
	}
	// Keep the link only if it joins two partitions. Different roots suggest that, but also occur briefly while a mesh is
	// forming. Only a dial with PurposeBridge has waited long enough to rule that out.
	return c.purpose != wire.PurposeBridge || !o.apartFrom(c.hello)
}

// guestToEvict returns the guest to evict first: the one with the most outgoing links, and the newest one in a tie. It skips a
// peer whose first dial-back may still succeed.
func (o *Overlay) guestToEvict() *conn {
	var best *conn
	for _, l := range o.conns {
		proven := l.unverified || o.now.Sub(l.since) > dialFor
		if l.isGuest() && proven && (best == nil || l.slots.Out >= best.slots.Out) {
			best = l
		}
	}
	return best
}

// dismissed is called when a peer has refused us as a guest, or has given our slot to another guest.
func (o *Overlay) dismissed(c *conn) {
	o.shutOut = o.degree() == 0
	if c.meant {
		o.pingAll() // pings carry our new link count, so other neighbors do not evict us too
	}
}
