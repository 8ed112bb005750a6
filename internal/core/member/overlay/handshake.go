package overlay

import (
	"net/netip"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// receive handles a frame according to the state of its connection.
func (o *Overlay) receive(c *conn, f *wire.Frame) bool {
	c.meant = c.meant || c.state == up && f.Verb != wire.VerbClose
	switch {
	case c.state == serving:
		return o.receiveFromSender(c, f)
	case f.Verb == wire.VerbHello && (c.state == accepted || c.state == greeting && c.hello == nil):
		o.onHello(c, f.Control.(*wire.Hello))
	case f.Verb == wire.VerbWelcome && c.state == greeting && c.hello != nil && isLink(c.purpose):
		o.onWelcome(c)
	case f.Verb == wire.VerbRefer && (c.state == up || c.state == greeting && c.hello != nil):
		r := f.Control.(*wire.Refer)
		o.learn(r.Candidates, "referral", c.context, c.remote.Addr())
		o.mix.referred(o, c, r.Candidates)
		o.finish(c, ending{reason: r.Reason, referred: true})
		if r.Reason == wire.ReasonSiphoner && c.out {
			o.dismissed(c)
		}
		if r.Reason == wire.ReasonRoom && c.out && len(r.Candidates) > 0 {
			o.moveTo(o.at(plain(r.Candidates[0].Addr)))
		}
	case f.Verb == wire.VerbClose && c.state != dialling:
		o.finish(c, ending{reason: f.Control.(*wire.Close).Reason})
	case c.state != up:
		o.close(c, wire.ReasonHandshake)
		return false
	case f.Verb == wire.VerbPing:
		o.onPing(c, f.Control.(*wire.Ping))
	case f.Verb == wire.VerbPong:
		o.onPong(c, f.Control.(*wire.Pong))
	case f.Verb == wire.VerbRoot && o.cfg.SendOnly:
		// A sender has no part in the tree.
	case f.Verb == wire.VerbRoot, f.Verb == wire.VerbShuffle, f.Verb == wire.VerbShuffleReply:
		if !c.words.take(o.now) {
			o.counts.limit("words")
			return true
		}
		switch v := f.Control.(type) {
		case *wire.Root:
			o.onRoot(c, v)
		case *wire.Shuffle:
			o.onShuffle(c, v)
		case *wire.ShuffleReply:
			o.onAdvertised(c, v.Candidates)
			o.learn(v.Candidates, "shuffle", wire.Context{}, c.remote.Addr())
		}
	case f.Verb >= wire.VerbOrigin:
		// It belongs to the broadcast, and means nothing here.
	default:
		o.close(c, wire.ReasonHandshake) // a second HELLO, or a WELCOME to a link
		return false
	}
	return true
}

// greet says HELLO on a dial that has connected.
func (o *Overlay) greet(c *conn) {
	if filling(c) && !c.asSender {
		c.purpose = o.urgency()
	}
	c.state, c.since, c.deadline = greeting, o.now, o.now.Add(handshakeFor)
	if c.purpose == wire.PurposeVerify {
		c.deadline = o.now.Add(dialFor)
	}
	o.sayHello(c)
}

// urgency is the purpose of a dial for a link. A peer without links asks full peers to make room. So does one with a
// single link that was refused twice. It must have a free slot for the peer that makes room for it. If the far end of a
// chain of peers pushed itself in somewhere, it would cut the chain and close a ring with a part of it. We make one
// such request at a time, so that several peers do not make room for one.
func (o *Overlay) urgency() wire.Purpose {
	if o.degree() > 1 || o.degree() == 1 && o.refusals < 2 || o.Slots().Free() == 0 {
		return wire.PurposeLink
	}
	for _, c := range o.conns {
		if c.state == greeting && c.purpose == wire.PurposeUrgent && o.now.Before(c.hedge()) {
			return wire.PurposeLink
		}
	}
	return wire.PurposeUrgent
}

func (o *Overlay) sayHello(c *conn) { o.sayHelloFor(c, c.purpose) }

func (o *Overlay) sayHelloFor(c *conn, purpose wire.Purpose) {
	slots := o.Slots()
	if c.asSender {
		slots = wire.Slots{}
	}
	o.send(c, wire.AppendHello(nil, wire.Hello{
		Version: wire.Version, ID: o.cfg.ID, Name: o.cfg.Name, Port: o.helloPort(), Slots: slots,
		Root: o.root.id, RootSeq: o.root.seq, Uptime: o.now.Sub(o.cfg.Started),
		Purpose: purpose, Context: c.context,
	}))
}

func (o *Overlay) onHello(c *conn, h *wire.Hello) {
	expected := c.peer
	c.peer, c.name, c.hello = h.ID, h.Name, h
	if !c.out {
		c.addr, c.purpose = netip.AddrPortFrom(c.remote.Addr(), h.Port), h.Purpose
		c.parent, c.context = h.Context, o.span(h.Context)
	}
	switch known := o.recognize(c); {
	case h.Version != wire.Version:
		o.close(c, wire.ReasonVersion)
	case h.Port < wire.MinPort:
		o.close(c, wire.ReasonFrame)
	case known != nil:
		o.turnAway(c, known)
	case c.out:
		o.met(c, expected)
	case h.ID == o.cfg.ID:
		o.sayHello(c) // so that the side of us that dialled knows whose address this is
		o.close(c, wire.ReasonSelf)
	default:
		if isLink(c.purpose) {
			o.credit(c.remote)
		}
		o.judge(c)
	}
}

// met handles the HELLO of a peer that we dialled.
func (o *Overlay) met(c *conn, expected wire.ID) {
	if c.checks != 0 {
		// Whoever we check has dialled us, but it may have taken us for another peer: that makes no candidate.
		o.close(c, wire.ReasonProbed)
		return
	}
	p := o.at(c.addr)
	if p == nil {
		p = o.add(&peer{addr: c.addr, id: expected, by: c.by, teller: c.addr.Addr()})
	}
	// Another peer than we expected may be ours, restarted. It may also belong to another mesh, which got the port of a
	// dead peer, or whose address a liar gave for its own. Only the join list, announcements and neighbors say who
	// belongs to this mesh.
	foreign := !p.joined && c.peer != expected && (c.peer != p.id || p.foreign)
	if c.peer != p.id {
		o.name(p, c.peer, c.name)
	}
	if p.dead {
		p.tries, p.resume = 0, 0 // it lives: from now on only its refusals count
	}
	p.answered, p.met, p.foreign, p.dead = true, true, foreign, false
	p.vacant = c.peer == o.cfg.ID
	p.silent = false
	p.name, p.free, p.heard, p.part = c.name, c.hello.Slots.Free(), o.present, o.partOf(c.hello.Root, c.hello.RootSeq, c.hello.Slots)
	switch {
	case c.peer == o.cfg.ID:
		o.close(c, wire.ReasonSelf) // p stays in the table, so that we do not dial ourselves again
	case foreign:
		o.counts.limit("strangers")
		o.close(c, wire.ReasonProbed)
	case !isLink(c.purpose):
		o.close(c, wire.ReasonProbed)
		p.part.links = max(1, p.part.links) // it may know nobody who lives: then it is a part of one, and we are its way back
		o.suspect(p, true)
	}
}

// judge gives the verdict about a peer that dialled us.
func (o *Overlay) judge(c *conn) {
	// The far side wanted to compare our roots, or to know that we can be dialled; or our two parts have become one while it
	// dialled.
	if !isLink(c.purpose) || c.purpose == wire.PurposeBridge && !o.apartFrom(c.hello) {
		o.sayHello(c)
		o.close(c, wire.ReasonProbed)
		return
	}
	if !o.takesLinks() {
		o.sayHello(c)
		o.refer(c, wire.ReasonFull, o.referral(c, nil))
		return
	}
	if onlySends(c.hello.Slots) {
		o.judgeSender(c)
		return
	}
	old, claim := o.rival(c)
	c.vouched = c.vouched || o.isVerifiedServer(c)
	beyondShare := !c.vouched && o.guestsFull(old)
	switch {
	case claim == duplicate:
		o.sayHello(c)
		o.close(c, wire.ReasonDuplicate)
	case claim == doubtful:
		o.hold(c, challenged)
		o.ping(old)
	case beyondShare && !c.unverified:
		o.hold(c, held)
		o.dialBack(c)
	case beyondShare && !o.roomForGuest(c, old):
		o.counts.limit("guests")
		o.sayHello(c)
		o.refer(c, wire.ReasonSiphoner, o.referral(c, nil))
	case !o.roomFor(c, old):
		o.counts.limit("serve")
		o.sayHello(c)
		o.refer(c, wire.ReasonFull, o.referral(c, nil))
	default:
		o.yieldTo(c, old)
		if beyondShare {
			o.sayHelloFor(c, beyondShareMark)
		} else {
			o.sayHello(c)
		}
		o.send(c, wire.AppendWelcome(nil))
		if c.purpose == wire.PurposeUrgent { // it may know nobody else, and we may end before it asks
			o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: o.sample(c)}))
		}
		o.up(c)
		if !c.vouched && !c.unverified {
			o.dialBack(c)
		}
	}
}

// hold makes c wait for its verdict.
func (o *Overlay) hold(c *conn, s state) {
	c.state, c.since, c.deadline = s, o.now, o.now.Add(heldFor)
}

// onWelcome makes a link of a dial, if there is still a slot for it.
func (o *Overlay) onWelcome(c *conn) {
	old := o.linkTo(c.peer)
	switch {
	case old != nil && !old.out && o.raced(old) && o.cfg.ID > c.peer:
		o.close(c, wire.ReasonDuplicate) // both dialled at once, and the lower ID's dial wins
	case o.declines(c, old):
		o.close(c, wire.ReasonSiphoner)
	case o.out < o.cfg.Links || old != nil && old.out || c.swap && o.giveUp(o.spare(true, c.purpose), c):
		o.yieldTo(c, old)
		o.up(c)
	default:
		o.close(c, wire.ReasonFull)
	}
}

// raceFor is how long after a link came up another handshake of the same pair may still be under way.
const raceFor = handshakeFor + time.Second

func (o *Overlay) raced(old *conn) bool { return o.now.Sub(old.since) < raceFor }

// claim is what we think of a HELLO, given what else we have of the same pair.
type claim uint8

const (
	rightful  claim = iota
	duplicate       // the pair has a link, or a dial that wins
	doubtful        // there is an older link, and we do not know whether it lives
)

// rival compares c, whose HELLO we have read, with the older link to the same peer, if there is one. A pair has one
// link. If both sides dial at the same time, the dial of the lower ID wins. Both sides decide by what each knows, so
// whatever has crossed on the wire, the result must be the same; TestSimultaneousDials tries that.
//
// Otherwise the older link stays if it still lives, since anybody can claim a neighbor's ID, unless IDs are proven. We ping
// it, and c waits.
func (o *Overlay) rival(c *conn) (old *conn, verdict claim) {
	lower := o.cfg.ID < c.peer
	if planted.On(planted.SecondLink) {
		return nil, rightful
	}
	old = o.linkTo(c.peer)
	switch {
	case old == nil:
		for _, other := range o.conns {
			if other.out && other.state < accepted && other.peer == c.peer && isLink(other.purpose) && lower {
				return nil, duplicate
			}
		}
	case old.out && o.raced(old):
		if lower {
			return old, duplicate
		}
	case !old.out && o.cfg.Proven:
		// It renews its link.
	case c.state == accepted:
		return old, doubtful
	case old.heard.After(c.since):
		return old, duplicate
	}
	return old, rightful
}

// yieldTo ends what else there is of the pair, just before c becomes its link. A second dial of ours to the same peer,
// which we knew by two addresses, gets its verdict all the same: if its HELLO came there later than that of c, it has
// already taken the place of c.
func (o *Overlay) yieldTo(c, old *conn) {
	if old != nil {
		o.close(old, wire.ReasonReplaced)
	}
	for _, other := range o.conns {
		if other == c || other.peer != c.peer || !isLink(other.purpose) {
			continue
		}
		if other.state == held || other.state == challenged || other.state == dialling || other.state == greeting && !c.out {
			o.close(other, wire.ReasonDuplicate)
		}
	}
}
