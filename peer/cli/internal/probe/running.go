package probe

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
)

// running is the peer of this mesh that runs on this machine. If there is such a peer, the doctor tests that peer's port
// instead of its own temporary port.
type running struct {
	doctor.Peer
	advertisedPort uint16 // the port that the peer advertises to others
}

// findRunning looks for a running peer by dialling the local ports that a peer may use. If it finds several, it chooses the
// peer whose name matches --name, or else the peer with the lowest port.
func (r *run) findRunning(ctx context.Context) {
	places := r.places()
	found := make([]running, len(places))
	var asking sync.WaitGroup
	for i, at := range places {
		asking.Go(func() { found[i] = r.knock(ctx, at) })
	}
	asking.Wait()

	ports := &r.seen.Ports
	for _, f := range found {
		switch {
		case f.ID != "" && (r.running == nil || f.Name == r.cfg.Name):
			r.running = &f
		case f.Reason == wire.ReasonKey && r.foundTaken(f.Addr.Port()):
			ports.Unsure = "a peer with other keys runs on this machine"
		case f.Reason == wire.ReasonVersion && r.foundTaken(f.Addr.Port()):
			ports.Unsure = "a peer of another protocol version runs on this machine"
		}
	}
	switch {
	case r.running != nil:
		ports.Holder = r.running.Name
		ports.Held = r.running.Addr.Port()
		ports.Unsure = ""
	case r.cfg.Silent:
		ports.Silent = true
		ports.Unsure = "a peer on this machine does not answer"
	}
}

// foundTaken reports whether the doctor tried to listen on port and failed.
func (r *run) foundTaken(port uint16) bool {
	ports := &r.seen.Ports
	if ports.Fixed {
		return port == ports.Wanted && ports.Got != port
	}
	return port >= ports.Wanted && port < ports.Got
}

// places returns the local addresses at which a peer may already be running, sorted by port. If
// only a port is known to be in use, the address may have no host, and knock then tries each of
// this machine's addresses.
func (r *run) places() (places []netip.AddrPort) {
	ports := &r.seen.Ports
	add := func(at netip.AddrPort) {
		known := slices.ContainsFunc(places, func(other netip.AddrPort) bool { return other.Port() == at.Port() })
		if !known && (!ports.Fixed || r.foundTaken(at.Port())) {
			places = append(places, at)
		}
	}
	for _, p := range r.seen.Peers {
		if p.Local {
			add(p.Addr)
		}
	}
	if r.isLocal(r.cfg.Running.Addr()) && !r.isOwn(r.cfg.Running) {
		add(r.cfg.Running)
	}
	for step := range uint16(discovery.JoinPorts) {
		if port := ports.Wanted + step; r.foundTaken(port) {
			add(netip.AddrPortFrom(r.source, port))
		}
	}
	slices.SortFunc(places, func(a, b netip.AddrPort) int { return cmp.Compare(a.Port(), b.Port()) })
	return places
}

// knock sends HELLO to a port of this machine. If at has no host, knock tries this machine's addresses until one does not
// refuse the connection.
func (r *run) knock(ctx context.Context, at netip.AddrPort) (found running) {
	hosts := []netip.Addr{at.Addr()}
	if !at.Addr().IsValid() {
		hosts = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})}
		for _, own := range r.own {
			if own.Addr().IsGlobalUnicast() {
				hosts = append(hosts, own.Addr())
			}
		}
	}
	for _, host := range hosts {
		found.Peer = doctor.Peer{Local: true, Dial: doctor.Dial{Addr: netip.AddrPortFrom(host, at.Port()), By: doctor.ByLocal}}
		if t, hello := r.greet(ctx, &found.Peer, r.hello(wire.PurposeProbe, wire.MinPort, wire.Slots{})); t != nil {
			t.rest() // closing with unread data would reset the connection
			t.close()
			found.ID = hello.ID
			found.Name = hello.Name
			found.advertisedPort = hello.Port
		}
		if found.Reason != wire.ReasonRefused {
			break
		}
	}
	return found
}

// usesOtherPort reports whether the doctor listens, or may be listening, on a different port than
// the real peer would. A dial-back to the doctor then does not prove that the peer's port is
// reachable.
func (r *run) usesOtherPort() bool {
	ports := &r.seen.Ports
	return r.running != nil || ports.Got != ports.Wanted && (ports.Got == 0 || ports.Fixed || ports.Unsure != "")
}

// ownPort is the port at which others can dial the doctor.
func (r *run) ownPort() uint16 {
	if r.usesOtherPort() {
		return cmp.Or(r.seen.Ports.Got, wire.MinPort)
	}
	return cmp.Or(portOf(r.cfg.Advertise), r.seen.Ports.Got)
}

// backPort returns the port that peers are asked to dial back: the running peer's port, or else the doctor's.
func (r *run) backPort() uint16 {
	if r.running == nil {
		return r.ownPort()
	}
	return cmp.Or(portOf(r.cfg.Advertise), r.running.advertisedPort)
}
