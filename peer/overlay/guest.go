package overlay

import (
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A guest takes links and may give none: it cannot be dialled, or it serves fewer links than it opens.
//
//   - Any guest may have one of the guests' share of the incoming slots.
//   - A guest that is outside our part of the mesh may have any free slot.
//   - A guest without any link may have the slot of a guest that has another link.
//   - A peer that serves may have the slot of any guest.
//
// The acceptor goes by the guest's HELLO, which is out of date when the guest has dialled several peers at once. So it tells the
// guest that a slot is beyond the share, and the guest declines one that it no longer needs.
//
// No guest loses its last link to another guest. So guests do not displace each other for ever where slots are too few.

// guestPart is the guests' share of the incoming slots: one in six.
const guestPart = 6

// beyondShareMark is the purpose in the HELLO of an acceptor that offers a slot beyond the share. No dial for a link has it, and
// earlier releases do not look at an acceptor's purpose.
const beyondShareMark = wire.PurposeVerify

// isVouched reports whether the far side of c is no guest: it has answered at its address, and serves as many links as it
// opens.
func (o *Overlay) isVouched(c *conn) bool {
	p := o.at(c.addr)
	return p != nil && p.met && p.id == c.peer && c.serves() || planted.On(planted.ServeSiphoners)
}

func (c *conn) serves() bool { return c.hello.Slots.Serve >= c.hello.Slots.Links }

// isGuest reports whether c is an incoming link from a peer that has not shown that it serves.
func (c *conn) isGuest() bool { return c.state == up && !c.out && !c.vouched }

// guestsFull reports whether guests have their share of the slots, or there is no free slot.
func (o *Overlay) guestsFull(old *conn) bool {
	guests := 0
	for _, l := range o.conns {
		if l.isGuest() && l != old {
			guests++
		}
	}
	return o.taken(old) >= o.cfg.Serve || guests >= max(1, o.cfg.Serve/guestPart)
}

// roomForGuest reports whether there is a slot for a guest beyond the share, and ends the link whose place it takes.
func (o *Overlay) roomForGuest(c, old *conn) bool {
	alone := c.hello.Slots.Degree() == 0
	if o.taken(old) < o.cfg.Serve {
		// Peers behind one firewall link to each other first. A guest that renews its link needs no further slot.
		return alone || o.apart(c.hello.Root, c.hello.RootSeq) || old != nil && !old.out
	}
	// A peer makes one urgent request at a time. Otherwise it could take all links of one guest, which would take them back.
	if !alone || c.purpose != wire.PurposeUrgent {
		return false
	}
	victim := o.spareGuest()
	if victim == nil || victim.slots.Out < 2 {
		return false
	}
	c.priority = true
	o.refer(victim, wire.ReasonSiphoner, o.referral(victim.peer, nil))
	return true
}

// declines reports whether c, our dial, was given a slot beyond the share although we are in that part of the mesh without it.
func (o *Overlay) declines(c, old *conn) bool {
	if c.hello.Purpose != beyondShareMark || o.degree() == 0 || old != nil {
		return false
	}
	// While a mesh forms, roots differ for moments. A bridge has waited for that to pass.
	return c.purpose != wire.PurposeBridge || !o.apartFrom(c.hello)
}

// spareGuest picks the guest that makes room first: the one that has opened most links, and of those the newest. It passes
// over a peer whose first dial-back may still succeed.
func (o *Overlay) spareGuest() *conn {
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
		o.pingAll() // our other neighbors must not think that we can spare their links too
	}
}
