package overlay

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// A peer declines the messages of senders if they would be of no use there, and be lost when it
// exits. It refers a send-only peer to others. A short-lived peer may still link to it, to read. If
// all neighbors of a short-lived peer decline its messages, it dials other peers as a sender.

// DeclineSenders sets whether this peer refers senders to other peers, including those that it serves now.
func (o *Overlay) DeclineSenders(now time.Time, declines bool) {
	o.begin(now)
	defer o.settle()
	o.declinesSenders = declines
	for _, c := range o.conns {
		if declines && c.state == serving {
			o.refer(c, wire.ReasonFull, o.referral(c, nil))
		}
	}
}

// NeighborDeclines records whether the neighbor on a link declines the messages of this short-lived peer.
func (o *Overlay) NeighborDeclines(id wire.Conn, declines bool) {
	if c := o.conn(id); c != nil {
		c.declinesOurs = declines
	}
}

// HandsOver records that this peer has messages for which it needs a neighbor that does not decline them.
// The search for one begins with the next frame, such as the PONG that a handoff asks for.
func (o *Overlay) HandsOver() { o.handsOver = true }

// isDeclinedByAll reports whether this peer has messages to hand over, and has only neighbors that decline them.
func (o *Overlay) isDeclinedByAll() bool {
	accepts := func(c *conn) bool { return c.state == up && !c.declinesOurs }
	return o.handsOver && o.degree() > 0 && !slices.ContainsFunc(o.conns, accepts)
}

// seekAcceptingPeer dials one candidate at a time as a sender, for which even a full peer has room.
// A candidate that declines refuses the dial, so a link is given up only for one that accepts.
func (o *Overlay) seekAcceptingPeer() {
	swapping := func(c *conn) bool { return c.state < accepted && c.swap && o.now.Before(c.hedge()) }
	if slices.ContainsFunc(o.conns, swapping) {
		return
	}
	if p := o.nextInTurn(); p != nil && o.dialing.take(o.now) {
		c := o.dialPeer(p, wire.PurposeLink)
		c.swap = true
		c.asSender = true
	}
}

// nextInTurn is the candidate that a sender dials next, or nil. If it chose by free slots, those that decline would starve a full one.
// Of those that it has not dialled yet, it takes the one of which it has heard last: a referral is fresher than the join list.
func (o *Overlay) nextInTurn() *peer {
	candidates := slices.DeleteFunc(slices.Clone(o.peers), func(p *peer) bool { return !o.mayDial(p) })
	slices.SortStableFunc(candidates, func(a, b *peer) int { return cmp.Compare(b.told, a.told) })
	return longestAgo(candidates)
}
