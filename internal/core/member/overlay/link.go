package overlay

import (
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// wordsPerSecond is how many ROOT and SHUFFLE frames a link may bring in a second. More are ignored. An honest mesh has
// one beacon in two seconds, and a handful of either while it forms.
const wordsPerSecond = 16

// describe returns what others may know of a link.
func (o *Overlay) describe(c *conn) *Link {
	return &Link{
		Conn: c.id, ID: c.peer, Name: c.name, Addr: c.addr, Out: c.out, AsSender: o.cfg.SendOnly || c.asSender,
		Uptime: c.hello.Uptime, Began: c.began, Since: c.since, RTT: c.rtt, Context: shown(c.context),
	}
}

// Links returns the links, in the order of their peers' IDs.
func (o *Overlay) Links() []Link {
	var list []Link
	for _, c := range o.conns {
		if c.state == up {
			list = append(list, *o.describe(c))
		}
	}
	slices.SortFunc(list, func(a, b Link) int { return strings.Compare(string(a.ID), string(b.ID)) })
	return list
}

// FarSide returns the ID of the peer at the other end of a connection, and the smoothed round-trip time. Each is zero if it is
// unknown.
func (o *Overlay) FarSide(id wire.Conn) (peer wire.ID, roundTrip time.Duration) {
	if c := o.conn(id); c != nil {
		return c.peer, c.rtt
	}
	return "", 0
}

// linkTo finds the link to a peer.
func (o *Overlay) linkTo(id wire.ID) *conn {
	prefix := prefixOf(id)
	for _, c := range o.conns {
		if c.state == up && c.prefix == prefix && c.peer == id {
			return c
		}
	}
	return nil
}

// prefixOf is the first bytes of an ID. It tells most IDs apart without a fetch of their text from memory.
func prefixOf(id wire.ID) (prefix uint32) {
	for i := range min(len(id), 4) {
		prefix = prefix<<8 | uint32(id[i])
	}
	return prefix
}

// up makes a link of a connection whose handshake is done.
func (o *Overlay) up(c *conn) {
	c.prefix = prefixOf(c.peer)
	if c.out {
		o.out++
	} else {
		o.in++
	}
	if (o.out > o.cfg.Links || o.in > o.cfg.Serve) && !planted.On(planted.IgnoreCapacity) {
		panic("overlay: a link came up for which there is no slot")
	}
	c.state, c.since, c.heard = up, o.now, o.now
	c.slots = c.hello.Slots
	// The neighbor said HELLO before it could count this link.
	if c.out {
		c.slots.In++
	} else {
		c.slots.Out++
	}
	c.bridge = c.purpose == wire.PurposeBridge
	c.vouched, c.meant = c.vouched || c.out, c.out
	c.words = bucket{rate: wordsPerSecond, burst: wordsPerSecond}
	o.refusals = 0
	o.shutOut = false
	o.befriend(c)
	o.told(c, "linked", "")
	o.effect(Effect{Action: Up, Conn: c.id, Link: o.describe(c)})
	if o.cfg.SendOnly || c.asSender {
		return
	}
	o.advertise(c)
	o.root.linked(o, c)
	o.shuffleSoon(0)
	if c.bridge {
		o.bridgeAfter = o.now.Add(bridgeRest) // let the new neighbors settle
	}
}

// befriend notes in the table of candidates that c's peer is a neighbor.
func (o *Overlay) befriend(c *conn) {
	p := o.at(c.addr)
	switch {
	case p == nil:
		p = o.add(&peer{addr: c.addr, id: c.peer, by: "hello", teller: c.addr.Addr()})
	case p.id != c.peer && (c.vouched || !p.met && !p.linked), p.id == c.peer && p.foreign:
		o.name(p, c.peer, c.name)
		p.by = "hello"
	}
	for _, p := range o.peers {
		if p.id == c.peer {
			p.linked, p.foreign, p.name, p.heard = true, false, c.name, o.present
			p.tries, p.dead, p.resume, p.hinted = 0, false, 0, 0
			p.silent = false
		}
	}
}

// down is the end of a link.
func (o *Overlay) down(c *conn, e ending) {
	if c.out {
		o.out--
	} else {
		o.in--
	}
	o.counts.closed(e)
	o.event(Event{Kind: Lost, Start: o.now, End: o.now, Context: shown(c.context), Conn: c.id,
		Peer: c.peer, Name: c.name, Addr: c.addr, Purpose: c.purpose, Reason: e.reason})
	o.effect(Effect{Action: Down, Conn: c.id, Link: o.describe(c), Reason: e.reason})
	for _, p := range slices.Clone(o.peers) {
		if p.id == c.peer {
			o.parted(p, c, e)
		}
	}
	if o.leaving || o.cfg.SendOnly {
		return
	}
	o.root.lost(o, c, e.reason)
	if e.reason != wire.ReasonGoodbye {
		o.searchSoon() // the loss may have split the mesh
	}
	// A link that we gave up for a better one is no loss.
	switch e.reason {
	case wire.ReasonReplaced, wire.ReasonDuplicate:
	case wire.ReasonRotate, wire.ReasonRoom:
		if !e.ours {
			o.heal.lost(o, c)
		}
	default:
		o.heal.lost(o, c)
	}
}

// parted notes that p, which was a neighbor, no longer is, and when to dial it again.
func (o *Overlay) parted(p *peer, c *conn, e ending) {
	stranger := !c.meant && p.by == "hello" && !p.joined
	p.linked, p.heard = false, o.momentOf(c.heard)
	p.by, p.source = "passive", wire.Context{}
	p.free = c.slots.Free()
	if c.out {
		p.free = min(p.free+1, c.slots.Serve)
	}
	switch {
	case e.reason == wire.ReasonGoodbye && !e.ours:
		o.left(p)
		return
	case stranger:
		o.remove(p) // it may have expected another peer at our address, and belong to another mesh
		return
	case loud(e.reason):
		// The process has probably died, but a link may also break while both ends live: we try once more at once,
		// after all others.
		p.dead = true
	case e.reason == wire.ReasonKey:
		// Its old key was removed. If it has the new one too, it can return at once.
	case e.reason == wire.ReasonTimeout || e.reason == wire.ReasonSlow:
		p.dead, p.resume = true, o.present.add(o.jitter(time.Second))
	default:
		// One of us ended it for a reason that will hold for a while.
		p.resume = o.present.add(o.jitter(2 * time.Second))
	}
	p.met = p.met || c.vouched
	p.answered = p.answered || p.met
	o.trim(p)
}

// left notes that a peer has stopped. What the join list names we go on trying.
func (o *Overlay) left(p *peer) {
	if !p.joined {
		o.remove(p)
		return
	}
	o.name(p, "", "")
	p.dead = true
}

// loud reports whether a link ended as it does when a process dies, and not because one side chose so.
func loud(r wire.Reason) bool {
	return r == wire.ReasonEOF || r == wire.ReasonReset || r == wire.ReasonRefused || r == wire.ReasonUnreached
}
