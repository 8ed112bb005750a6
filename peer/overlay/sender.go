package overlay

import (
	"time"

	"hearsay/peer/wire"
)

// A sender is a peer that only publishes (Config.SendOnly). It says so by having no slots at all, in its announcements and
// its HELLO. It dials one peer, takes no links, and has no part in the tree.
//
// The peer that it dials serves it beside the links. A sender takes no slot there, is no neighbor, and never becomes a
// candidate. So any number of senders leave the mesh as it is.
//
// An ordinary peer that stops in its first second is a program that has only published, too. It dials as a sender where it would get no slot.

const (
	// maxSenders is how many senders a peer serves at one time: "senders". One more is referred to other peers, or takes the
	// place of one that has had senderTurn.
	maxSenders = 64
	// senderTurn is long enough to publish and leave, many times over.
	senderTurn = time.Second
	// fleetingFor is how long a peer must have run before it entrusts its messages to any neighbor, as in package plumtree.
	fleetingFor = time.Second
)

// onlySends reports whether these are the slots of a sender.
func onlySends(s wire.Slots) bool { return s == wire.Slots{} }

// takesLinks reports whether others may dial us.
func (o *Overlay) takesLinks() bool { return !o.cfg.SendOnly && !o.cfg.ShortLived }

// judgeSender gives the verdict about a sender that dialled us.
func (o *Overlay) judgeSender(c *conn) {
	o.sayHello(c)
	if o.stopping || !o.roomForSender(c) {
		o.refer(c, wire.ReasonFull, o.referral(c.peer, nil))
		return
	}
	o.send(c, wire.AppendWelcome(nil))
	o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: o.sample(c)})) // where to go if we end
	c.state = serving
	c.since = o.now
	c.heard = o.now
	o.told(c, "linked", "")
	o.effect(Effect{Action: SenderUp, Conn: c.id})
}

// roomForSender reports whether c can be served, and ends the connection whose place it takes.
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
	o.refer(oldest, wire.ReasonFull, o.referral(oldest.peer, nil))
	return true
}

// receiveFromSender handles a frame of a sender that we serve. It reports whether a sender may send that frame.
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

// seekOneThatStays exchanges a link if we are about to stop and so are all our neighbors. Short-lived programs that start
// together fill their slots with each other, and each needs a link to a long-running peer.
func (o *Overlay) seekOneThatStays() {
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

// mayVisit reports whether we dial a candidate as a sender: we stop in our first second, and it is full or has turned us away.
func (o *Overlay) mayVisit(p *peer) bool {
	return o.fleeting && !p.dead && (p.free == 0 || p.resume > o.present)
}

// senderDown is the end of a sender's connection.
func (o *Overlay) senderDown(c *conn, e ending) {
	o.counts.closed(e)
	o.effect(Effect{Action: SenderDown, Conn: c.id})
}
