package overlay

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// maxPending bounds the accepted connections that are not links yet. One more takes the place of the oldest that
	// has said nothing: an honest peer says HELLO within one round trip.
	maxPending = 64
	// handshakeFor is how long either side waits for the other's part of the handshake.
	handshakeFor = 2 * time.Second
	// dialFor is how long a dial may take. On a LAN an answer takes a millisecond, and a lost SYN is sent again only
	// after a second (RFC 6298 section 2): a dial to another peer is then worth more.
	dialFor = time.Second
	// heldFor is how long a HELLO may wait for its verdict while we check the sender.
	heldFor = 500 * time.Millisecond
)

// state is how far a connection has come.
type state uint8

const (
	dialling   state = iota // we dialled, and the shell has not answered yet
	greeting                // we dialled and said HELLO, and wait for the other HELLO and the verdict
	accepted                // the far side dialled, and we wait for its HELLO
	challenged              // the far side dialled, and claims the ID of a neighbor, which we have pinged
	held                    // the far side dialled, and we dial it back before we give the verdict
	up                      // a link
	serving                 // the far side dialled, and only sends: see sender.go
	ended
)

// conn is one connection, from the wish to dial it to its end.
type conn struct {
	id       wire.Conn
	state    state
	out      bool // we dialled
	purpose  wire.Purpose
	prefix   uint32    // of a link: see prefixOf
	heard    time.Time // the last sign of life
	by       string    // by whose word we dialled
	remote   netip.AddrPort
	addr     netip.AddrPort // where the far side listens
	peer     wire.ID        // who it says it is; before its HELLO the peer that we expect, if any
	name     string
	hello    *wire.Hello // the far side's, once it came
	began    time.Time
	since    time.Time // in this state
	deadline time.Time // when this state has lasted too long; not for links
	context  wire.Context
	parent   wire.Context
	repeated bool      // the dial's span is in the trace that repeated dials share (repeat.go)
	priority bool      // another link was given up for it
	checks   wire.Conn // a dial-back: the connection whose sender it checks
	swap     bool      // when it comes up and no slot is free, we give up another link for it
	asSender bool      // we dialled it without slots, so the far side serves it beside its links (sender.go)

	declinesOurs bool // the neighbor does not take over our messages (decline.go)

	link
}

// link is what only links have.
type link struct {
	slots   wire.Slots // the neighbor's, as it last said
	nonce   uint64     // of the ping that is under way, sent at pinged
	pinged  time.Time
	rtt     time.Duration
	warned  bool      // it has been told that we stop
	meant   bool      // we dialled it, or its far side has gone on after it learned who we are
	bridge  bool      // it joined two parts of the mesh
	vouched bool      // the neighbor can be dialled, and serves as many links as it opens
	words   bucket    // ROOT and SHUFFLE frames that it may still send
	beacon  wire.Root // the last that it brought of the root that we follow
	backlog backlog

	unverified bool           // the last dial-back has failed, or the neighbor serves too few links to need one
	advertised netip.AddrPort // where the neighbor says that it can be dialled, if not at addr
}

// established reports whether the handshake is done, and the connection carries the frames of the broadcast.
func (c *conn) established() bool { return c.state == up || c.state == serving }

// isLink reports whether a dial for this purpose becomes a link if it succeeds.
func isLink(p wire.Purpose) bool { return p <= wire.PurposeBridge }

// conn finds a connection. There are few, and it is the fastest way for those that matter: links are the oldest.
func (o *Overlay) conn(id wire.Conn) *conn {
	for _, c := range o.conns {
		if c.id == id {
			return c
		}
	}
	return nil
}

func (o *Overlay) newConn(s state, limit time.Duration) *conn {
	o.last++
	c := &conn{id: o.last, state: s, began: o.now, since: o.now, heard: o.now, deadline: o.now.Add(limit)}
	o.conns = append(o.conns, c)
	return c
}

// forget takes a connection out of the list. The new list is another slice, so that a loop over conns may end any of
// them: it goes on over those that there were, and those that ended meanwhile are in state ended.
func (o *Overlay) forget(c *conn) {
	o.conns = slices.DeleteFunc(slices.Clone(o.conns), func(other *conn) bool { return other == c })
}

// accept makes room among the pending connections for one more.
func (o *Overlay) accept(remote netip.AddrPort) *conn {
	pending := 0
	var silent *conn
	for _, c := range o.conns {
		if !c.out && !c.established() {
			pending++
			if silent == nil && c.state == accepted {
				silent = c
			}
		}
	}
	c := o.newConn(accepted, handshakeFor)
	c.remote = plain(remote)
	switch {
	case o.leaving:
		o.close(c, wire.ReasonGoodbye)
	case pending < maxPending:
	case silent == nil:
		o.counts.limit("pending")
		o.close(c, wire.ReasonBusy)
	default:
		o.counts.limit("pending")
		o.close(silent, wire.ReasonBusy)
	}
	return c
}

// expires is when a connection has been silent, or in its state, for too long.
func (o *Overlay) expires(c *conn) time.Time {
	if c.established() {
		return c.heard.Add(o.patience())
	}
	return c.deadline
}

// expire ends the connections that have expired.
func (o *Overlay) expire() {
	for _, c := range o.conns {
		if o.now.Before(o.expires(c)) {
			continue
		}
		switch c.state {
		case dialling:
			o.finish(c, ending{reason: wire.ReasonUnreached})
		case greeting, accepted:
			o.close(c, wire.ReasonHandshake)
		case challenged:
			o.judge(c)
		case held:
			o.checked(c, false)
		case up, serving:
			o.close(c, wire.ReasonTimeout)
		}
	}
}

func (o *Overlay) send(c *conn, frame []byte) {
	o.effect(Effect{Action: Send, Conn: c.id, Frame: frame})
}

// ending is how a connection ended.
type ending struct {
	ours     bool // we ended it
	silent   bool // it ended without a word: there is nothing left to hang up
	referred bool // others were named
	reason   wire.Reason
}

// close ends a connection for a reason of ours, and says so if the far side can hear it.
func (o *Overlay) close(c *conn, reason wire.Reason) {
	if c.state != dialling && c.state != ended {
		o.send(c, wire.AppendClose(nil, wire.Close{Reason: reason}))
	}
	o.finish(c, ending{ours: true, reason: reason})
}

// refer ends a connection for a reason of ours, and names others to try.
func (o *Overlay) refer(c *conn, reason wire.Reason, candidates []wire.Candidate) {
	o.send(c, wire.AppendRefer(nil, wire.Refer{Reason: reason, Candidates: candidates}))
	o.finish(c, ending{ours: true, reason: reason, referred: true})
}

func (o *Overlay) finish(c *conn, e ending) {
	was := c.state
	if was == ended {
		return
	}
	c.state = ended
	o.forget(c)
	switch {
	case was == up:
		o.down(c, e)
	case was == serving:
		o.senderDown(c, e)
	default:
		outcome := c.outcome(was, e)
		o.told(c, outcome, e.reason)
		switch {
		case c.out && outcome != "cancelled":
			o.counts.turned[e.reason]++
		case !c.out && (e.ours || c.hello == nil):
			o.counts.refused[e.reason]++
		}
		if c.out {
			o.missed(c, e.reason, outcome)
		}
	}
	if !e.silent {
		o.effect(Effect{Action: Hangup, Conn: c.id})
	}
	if was == up && !e.ours {
		for _, other := range o.conns {
			if other.state == challenged && other.peer == c.peer {
				o.judge(other)
			}
		}
	}
}

// outcome is one word for the end of a connection that did not become a link.
func (c *conn) outcome(was state, e ending) string {
	switch {
	case e.silent, c.out && e.reason == wire.ReasonHandshake, was == dialling && !e.ours:
		return "failed"
	case c.out && c.purpose == wire.PurposeVerify && c.hello != nil:
		return "verified"
	case e.reason == wire.ReasonProbed && c.hello != nil:
		return "probed"
	case e.referred:
		return "referred"
	case c.out && e.ours && cancels(e.reason):
		return "cancelled"
	case !c.out && e.reason == wire.ReasonHandshake && c.hello == nil:
		return "timeout"
	case !c.out && !e.ours:
		return "failed" // the dialler needs us no longer
	}
	return "refused"
}

// cancels reports whether a reason of ours says nothing against the peer that we dialled.
func cancels(r wire.Reason) bool {
	switch r {
	case wire.ReasonFull, wire.ReasonDuplicate, wire.ReasonProbed, wire.ReasonBusy, wire.ReasonGoodbye:
		return true
	}
	return false
}
