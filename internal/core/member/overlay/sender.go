package overlay

import (
	"time"

	"hearsay/internal/core/wire"
)

// A sender is a peer that only publishes (Config.SendOnly). It identifies itself by reporting zero slots in its announcements
// and its HELLO. It dials one peer, accepts no links, and is not part of the broadcast tree.
//
// The dialled peer handles the sender's connection separately from its links. A sender uses no slot, is not a neighbor, and
// never becomes a candidate. So senders do not change the mesh's topology, however many there are.
//
// An ordinary peer that stops within its first second is also assumed to have only published. It dials as a sender if the other
// peer has no slot for it.

const (
	// maxSenders is the maximum number of senders that a peer serves concurrently. At the limit, a new sender replaces one that
	// has been connected for senderTurn, or is referred to other peers. Reaching the limit is counted as "senders".
	maxSenders = 64
	// senderTurn is how long a sender is protected from eviction. Publishing and disconnecting take only a fraction of this
	// time.
	senderTurn = time.Second
	// shortLivedUptime is the minimum uptime after which a stopping peer hands its messages over to any neighbor. Package
	// plumtree has the same threshold.
	shortLivedUptime = time.Second
)

// onlySends reports whether s describes a publish-only peer, which has zero slots.
func onlySends(s wire.Slots) bool { return s == wire.Slots{} }

// takesLinks reports whether this peer accepts incoming links.
func (o *Overlay) takesLinks() bool { return !o.cfg.SendOnly && !o.cfg.ShortLived }

// judgeSender accepts or refuses the incoming connection c from a publish-only peer.
func (o *Overlay) judgeSender(c *conn) {
	o.sayHello(c)
	if o.stopping || o.declinesSenders || !o.roomForSender(c) {
		o.refer(c, wire.ReasonFull, o.referral(c, nil))
		return
	}
	o.send(c, wire.AppendWelcome(nil))
	o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: o.sample(c)})) // alternatives in case we stop
	c.state = serving
	c.since = o.now
	c.heard = o.now
	o.told(c, "linked", "")
	o.effect(Effect{Action: SenderUp, Conn: c.id})
}

// roomForSender reports whether the sender on c can be accepted. It may close another sender's connection to make room.
func (o *Overlay) roomForSender(c *conn) bool {
	var oldest *conn
	served := 0
	for _, other := range o.conns {
		if other.state != serving {
			continue
		}
		if other.peer == c.peer {
			o.close(other, wire.ReasonReplaced)
			return true
		}
		served++
		if oldest == nil {
			oldest = other
		}
	}
	if served < maxSenders {
		return true
	}
	o.counts.limit("senders")
	if o.now.Sub(oldest.since) < senderTurn {
		return false
	}
	o.refer(oldest, wire.ReasonFull, o.referral(oldest, nil))
	return true
}

// receiveFromSender handles a frame from a connected publish-only peer. It reports whether such a peer is allowed to send the
// frame.
func (o *Overlay) receiveFromSender(c *conn, f *wire.Frame) bool {
	switch f.Verb {
	case wire.VerbPing:
		o.pong(c, f.Control.(*wire.Ping))
	case wire.VerbPong:
	case wire.VerbClose:
		o.finish(c, ending{reason: f.Control.(*wire.Close).Reason})
	default:
		if f.Verb < wire.VerbOrigin {
			o.close(c, wire.ReasonHandshake)
			return false
		}
	}
	return true
}

// seekLongLivedNeighbor replaces one link if this peer and all its neighbors are stopping. Short-lived programs that start
// together fill their slots with each other, but each needs a long-running neighbor to hand its messages to.
func (o *Overlay) seekLongLivedNeighbor() {
	if o.isDeclinedByAll() {
		o.seekAcceptingPeer()
		return
	}
	if !o.stopping {
		return
	}
	for _, c := range o.conns {
		if c.state == up && !c.stopping() || c.state != up && c.swap {
			return
		}
	}
	p := o.choose()
	if p != nil && o.dialing.take(o.now) {
		o.dialPeer(p, wire.PurposeLink).swap = true
	}
}

// mayDialAsSender reports whether to dial p as a publish-only peer. We do so if p has no free slot or has recently refused
// us, and we are stopping within our first second or all neighbors decline our messages.
func (o *Overlay) mayDialAsSender(p *peer) bool {
	isFull := p.free == 0 || p.resume > o.present
	return isFull && !p.dead && (o.fleeting || o.isDeclinedByAll())
}

// senderDown handles the end of a connection from a publish-only peer.
func (o *Overlay) senderDown(c *conn, e ending) {
	o.counts.closed(e)
	o.effect(Effect{Action: SenderDown, Conn: c.id})
}
