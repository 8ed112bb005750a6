package overlay

import (
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

// maxDialBacks is the maximum number of concurrent dial-backs, which test whether a peer accepts connections. At the limit, a
// new dial-back cancels the oldest one. That is safe because an honest peer answers within a millisecond.
const maxDialBacks = 16

// dialBack tests whether the remote peer of c accepts connections, by dialling it.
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

// verify starts a dial-back to addr, one of the addresses at which the remote peer of c should be listening.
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

// dialledBack handles the result of the dial-back connection v.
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

// checked records whether the remote peer of c is a full member and not a guest: it accepts connections, and offers enough
// incoming slots. If the handshake of c is waiting for this result, checked resumes it.
func (o *Overlay) checked(c *conn, ok bool) {
	c.vouched = ok
	c.unverified = !ok
	switch {
	case c.state == up && ok:
		o.befriend(c) // record the peer at this address, where another process may have listened before
	case c.state == held:
		o.judge(c)
	}
}

// A HELLO frame carries a port but no host, so the accepting peer uses the connection's source address as the host. A peer that
// must be dialled at a different host lists itself as a candidate in the first SHUFFLEREPLY on each link that it opens. Peers
// that do not implement this rule ignore the entry, because they ignore every candidate that is already a neighbor.

// advertise sends our advertised address, if one is configured, to the neighbor on a new outgoing link.
func (o *Overlay) advertise(c *conn) {
	if !c.out || !o.cfg.Advertise.Addr().IsValid() {
		return
	}
	self := wire.Candidate{ID: o.cfg.ID, Name: o.cfg.Name, Free: o.Slots().Free()}
	self.Addr = netip.AddrPortFrom(o.cfg.Advertise.Addr(), o.helloPort())
	o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: []wire.Candidate{self}}))
}

// helloPort returns the port to put in HELLO, at which the remote peer can dial us. Announcements always carry the listener's
// real port instead, because they reach only the local network, where NAT does not apply.
func (o *Overlay) helloPort() uint16 {
	if port := o.cfg.Advertise.Port(); port != 0 {
		return port
	}
	return o.cfg.Port
}

// onAdvertised starts a dial-back if the unverified peer on c has listed itself, with its advertised address, among
// candidates. Only one such address is accepted for each link. We share the address with other peers only after the
// dial-back has succeeded.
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
