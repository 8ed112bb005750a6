package overlay

import (
	"net/netip"
	"slices"

	"hearsay/peer/wire"
)

// maxDialBacks is the most dial-backs at one time. One more takes the place of the oldest: an honest peer answers
// in a millisecond.
const maxDialBacks = 16

// dialBack finds out whether anybody can dial the far side of c.
func (o *Overlay) dialBack(c *conn) {
	if !dialable(c.addr) || !c.serves() {
		o.checked(c, false)
		return
	}
	o.verify(c, c.addr)
	if c.advertised.IsValid() {
		o.verify(c, c.advertised)
	}
}

// verify dials one address at which the far side of c should answer.
func (o *Overlay) verify(c *conn, addr netip.AddrPort) {
	n := 0
	var oldest *conn
	for _, v := range o.conns {
		if v.out && v.purpose == wire.PurposeVerify {
			if n++; oldest == nil {
				oldest = v
			}
		}
	}
	if n == maxDialBacks {
		o.counts.limit("verifying")
		o.close(oldest, wire.ReasonBusy)
	}
	v := o.dial(addr, wire.PurposeVerify, c.context)
	v.peer, v.name, v.by, v.checks = c.peer, c.name, "hello", c.id
}

// dialledBack is the end of the dial-back v.
func (o *Overlay) dialledBack(v *conn, answered bool) {
	c := o.conn(v.checks)
	if c == nil || c.vouched {
		return
	}
	ok := answered && v.peer == c.peer
	if ok {
		c.addr = v.addr
	}
	o.checked(c, ok)
}

// checked notes whether the far side of c can be dialled and serves, and gives the verdict if c waits for it.
func (o *Overlay) checked(c *conn, ok bool) {
	c.vouched = ok
	c.unverified = !ok
	switch {
	case c.state == up && ok:
		o.befriend(c) // another process may have answered there before
	case c.state == held:
		o.judge(c)
	}
}

// HELLO has a port and no host: the acceptor takes the host from the connection. A peer that is dialled at another host names
// itself as a candidate, in the first SHUFFLEREPLY of each link that it opens. Peers that do not know this rule ignore it, as
// they ignore all that is said about their neighbors.

// advertise tells the far side of a new link at which host we can be dialled.
func (o *Overlay) advertise(c *conn) {
	if !c.out || !o.cfg.Advertise.Addr().IsValid() {
		return
	}
	self := wire.Candidate{ID: o.cfg.ID, Name: o.cfg.Name, Free: o.Slots().Free()}
	self.Addr = netip.AddrPortFrom(o.cfg.Advertise.Addr(), o.helloPort())
	o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: []wire.Candidate{self}}))
}

// helloPort is the port at which the far side of a connection can dial us. Announcements have the listener's own: they are
// heard only on the listener's network, where no port is translated.
func (o *Overlay) helloPort() uint16 {
	if port := o.cfg.Advertise.Port(); port != 0 {
		return port
	}
	return o.cfg.Port
}

// onAdvertised dials a guest back at the address that it names for itself, if there is one among these candidates. A link may
// name one address. We pass it on only when the guest has answered there.
func (o *Overlay) onAdvertised(c *conn, candidates []wire.Candidate) {
	i := slices.IndexFunc(candidates, func(k wire.Candidate) bool { return k.ID == c.peer })
	if i < 0 || !c.isGuest() || !c.serves() || c.advertised.IsValid() {
		return
	}
	addr := plain(candidates[i].Addr)
	if addr == c.addr || !dialable(addr) || addr.Addr().IsLoopback() && !c.remote.Addr().IsLoopback() {
		return
	}
	c.advertised = addr
	o.verify(c, addr)
}
