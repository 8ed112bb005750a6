package probe

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/wire"
)

// findHostFor outlasts the three seconds after which a machine or its router says that a host does not exist.
const findHostFor = 4 * time.Second

// advertised is the address that the peer would name. It is invalid unless --advertise has a host.
func (r *run) advertised() netip.AddrPort {
	host, _ := netip.ParseAddr(strings.Trim(r.cfg.Advertise, "[]")) // Check has read it: this is one of its forms
	if at, err := netip.ParseAddrPort(r.cfg.Advertise); err == nil {
		host = at.Addr()
	}
	port := r.backPort()
	if r.running == nil && r.standsIn() {
		port = cmp.Or(portOf(r.cfg.Advertise), r.seen.Ports.Wanted)
	}
	return netip.AddrPortFrom(host.Unmap(), port)
}

// dialAdvertised dials the advertised address from here. Peers dial the doctor back only where its question came from.
func (r *run) dialAdvertised(ctx context.Context) (a doctor.Advertised) {
	at := r.advertised()
	if !at.IsValid() {
		return a
	}
	a.Addr = at
	a.Own = r.isLocal(at.Addr())
	a.Near = slices.ContainsFunc(r.own, func(p netip.Prefix) bool { return p.Contains(at.Addr()) })
	if r.running == nil && r.standsIn() {
		return a
	}
	conn, err := r.dial(ctx, at, findHostFor)
	if err != nil {
		a.Reached = doctor.No
		a.Reason, a.Detail = dialFailure(err)
		return a
	}
	t := newTalk(ctx, r.cfg.Keys.Client(conn), handshakeFor)
	defer t.close()
	t.write(r.hello(wire.PurposeProbe, r.ownPort(), wire.Slots{}))
	hello, _ := t.readHello()
	t.rest()
	if r.running == nil {
		a.Reached = result(r.calls.has(r.id))
	} else {
		a.Reached = result(hello != nil && hello.ID == r.running.ID)
	}
	return a
}

// namesAdvertised reports whether a peer passes on the advertised address of the running peer. It does when it has dialled it.
func (r *run) namesAdvertised(reply *doctor.Reply) bool {
	at := r.advertised()
	return r.running != nil && at.Addr() != reply.Dialled.Addr() &&
		slices.ContainsFunc(reply.Neighbors, func(n wire.Candidate) bool { return n.ID == r.running.ID && n.Addr == at })
}
