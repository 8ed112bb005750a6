package probe

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
)

// findHostFor is the timeout for dialling the advertised address. It is longer than the three seconds after which a machine or
// its router reports that a host is unreachable.
const findHostFor = 4 * time.Second

// advertised returns the address that the peer would advertise. It is invalid unless --advertise includes a host.
func (r *run) advertised() netip.AddrPort {
	// Config.Check has validated --advertise, which is either HOST or HOST:PORT. Try the form
	// without a port first.
	host, _ := netip.ParseAddr(strings.Trim(r.cfg.Advertise, "[]"))
	if at, err := netip.ParseAddrPort(r.cfg.Advertise); err == nil {
		host = at.Addr()
	}
	port := r.backPort()
	if r.running == nil && r.usesOtherPort() {
		port = cmp.Or(portOf(r.cfg.Advertise), r.seen.Ports.Wanted)
	}
	return netip.AddrPortFrom(host.Unmap(), port)
}

// dialAdvertised tests the address in --advertise by dialling it from this machine. A remote peer
// cannot test it for us: when asked to dial back, it dials only the address that the request came
// from.
func (r *run) dialAdvertised(ctx context.Context) (a doctor.Advertised) {
	at := r.advertised()
	if !at.IsValid() {
		return a
	}
	a.Addr = at
	a.Own = r.isLocal(at.Addr())
	a.Near = slices.ContainsFunc(r.own, func(p netip.Prefix) bool { return p.Contains(at.Addr()) })
	if r.running == nil && r.usesOtherPort() {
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

// namesAdvertised reports whether the remote peer that sent reply lists our local peer as a
// neighbor at its --advertise address. That shows that the remote peer has reached it there.
func (r *run) namesAdvertised(reply *doctor.Reply) bool {
	at := r.advertised()
	return r.running != nil && at.Addr() != reply.Dialled.Addr() &&
		slices.ContainsFunc(reply.Neighbors, func(n wire.Candidate) bool { return n.ID == r.running.ID && n.Addr == at })
}
