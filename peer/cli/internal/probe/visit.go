package probe

import (
	"bytes"
	"context"
	"net/netip"
	"slices"
	"sync"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
)

// visitAll concurrently tests the peers found by multicast, the peers in the join list, and their neighbors.
func (r *run) visitAll(ctx context.Context, seeds []seed) {
	bare := map[netip.AddrPort]bool{}
	for _, s := range seeds {
		bare[s.addr] = bare[s.addr] || s.bare
		if i := slices.IndexFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.Addr == s.addr }); i >= 0 {
			r.seen.Peers[i].By = doctor.ByJoin
		} else {
			r.add(doctor.Peer{Dial: doctor.Dial{Addr: s.addr, By: doctor.ByJoin}})
		}
	}
	if here := r.running; here != nil {
		listed := func(p doctor.Peer) bool { return p.Local && p.Addr.Port() == here.Addr.Port() }
		if !slices.ContainsFunc(r.seen.Peers, listed) {
			r.add(here.Peer)
		}
	}

	var visits sync.WaitGroup
	var start func(i int) // the caller must hold r.mu
	start = func(i int) {
		p := r.seen.Peers[i]
		visits.Go(func() {
			neighbors := r.visit(ctx, &p)
			if bare[p.Addr] && !r.isOwn(p.Addr) {
				neighbors = append(neighbors, r.tryNextPorts(ctx, &p)...)
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			r.seen.Peers[i] = p
			for _, n := range neighbors {
				if next := r.addNeighbor(n, p.Local); next >= 0 {
					start(next)
				}
			}
		})
	}
	r.mu.Lock()
	for i := range r.seen.Peers {
		start(i)
	}
	r.mu.Unlock()
	visits.Wait()
	r.seen.Peers = slices.DeleteFunc(r.seen.Peers, func(p doctor.Peer) bool { return r.isOwn(p.Addr) })
}

// isOwn reports whether addr is the doctor's own address. That happens when the join list names all machines and no peer runs
// on this one.
func (r *run) isOwn(addr netip.AddrPort) bool {
	return addr.Port() == r.seen.Ports.Got && r.isLocal(addr.Addr()) && (!r.source.IsValid() || r.source == addr.Addr())
}

// add records a new peer and returns its index. It returns -1 if maxPeers are already recorded.
func (r *run) add(p doctor.Peer) int {
	if len(r.seen.Peers) == maxPeers {
		r.seen.Partial = true
		return -1
	}
	p.Local = r.isLocal(p.Addr.Addr())
	r.seen.Peers = append(r.seen.Peers, p)
	return len(r.seen.Peers) - 1
}

// addNeighbor records a peer that another peer reported, and returns its index. It returns -1 if the peer should not be
// visited.
func (r *run) addNeighbor(n wire.Candidate, tellerIsLocal bool) int {
	known := slices.ContainsFunc(r.seen.Peers, func(p doctor.Peer) bool { return p.ID == n.ID || p.Addr == n.Addr })
	elsewhere := n.Addr.Addr().IsLoopback() && !tellerIsLocal
	if known || elsewhere || n.Name == doctor.Caller || n.Addr.Port() < wire.MinPort {
		return -1
	}
	return r.add(doctor.Peer{ID: n.ID, Dial: doctor.Dial{Name: n.Name, Addr: n.Addr, By: doctor.ByReferral}})
}

// visit runs all tests on one peer, and returns the other peers that this peer reports.
func (r *run) visit(ctx context.Context, p *doctor.Peer) []wire.Candidate {
	if r.isOwn(p.Addr) {
		return nil
	}
	if why := r.perimeter.Check(p.Addr.Addr()); why != nil && !p.Local {
		p.Reason = wire.ReasonOutside
		p.Detail = why.Error()
		return nil
	}
	reply, replied := r.ask(ctx, p)
	if p.Reason == wire.ReasonHandshake && r.cfg.Keys != nil && r.answersInTheClear(ctx, p.Addr) {
		p.Large = doctor.No
	}
	if p.Reason != "" {
		return nil
	}
	p.Large = r.sendLarge(ctx, *p, replied)
	if p.Large != doctor.No {
		p.Support = r.askRelease(ctx, *p)
	}
	return reply.Neighbors
}

// tryNextPorts tries the ports after p's port, as a joining peer does, in case the remote peer has moved to one of them. If it
// finds a peer, it overwrites p with that peer.
func (r *run) tryNextPorts(ctx context.Context, p *doctor.Peer) []wire.Candidate {
	if p.Reason == "" || p.Reason == wire.ReasonUnreached || p.Reason == wire.ReasonOutside || p.Large == doctor.No {
		return nil
	}
	for step := uint16(1); step < discovery.JoinPorts; step++ {
		next := doctor.Peer{Local: p.Local, Moved: true}
		next.Dial = doctor.Dial{Addr: netip.AddrPortFrom(p.Addr.Addr(), p.Addr.Port()+step), By: doctor.ByJoin}
		neighbors := r.visit(ctx, &next)
		switch {
		case next.ID != "":
			*p = next
			return neighbors
		case next.Reason == wire.ReasonUnreached:
			return nil // probably a firewall, so each further port would also time out
		}
	}
	return nil
}

// ask performs a handshake with a peer and asks it to dial back. The target of the dial-back is the peer that runs on this
// machine, if there is one, and otherwise the doctor.
func (r *run) ask(ctx context.Context, p *doctor.Peer) (reply doctor.Reply, replied bool) {
	port := r.backPort()
	t, hello := r.greet(ctx, p, r.hello(wire.PurposeVerify, port, wire.Slots{}))
	if t == nil {
		return reply, false
	}
	defer t.close()
	p.ID = hello.ID
	p.Name = hello.Name
	p.Root = hello.Root
	t.allow(doctor.DialBackFor + handshakeFor)
	rest, _ := t.rest()
	_, rest, _ = bytes.Cut(rest, []byte("\n")) // skip the CLOSE frame
	if reply, replied = doctor.ParseReply(rest); !replied {
		return reply, false
	}
	p.Clock = offset(reply.Time)
	if r.seen.Multicast.Asked && p.HearsUs != doctor.Yes {
		p.HearsUs = result(reply.Heard)
	}
	p.BackPort = port
	p.BackTo = reply.Dialled.Addr()
	p.BackErr = reply.Reason
	p.NamesAdvertised = r.namesAdvertised(&reply)
	p.NAT = !r.isLocal(p.BackTo)
	switch {
	case reply.Reason == wire.ReasonBusy:
		p.DialBack = doctor.Unknown
	case r.running != nil:
		p.DialBack = result(reply.Answered == r.running.ID)
	default:
		p.DialBack = result(reply.Reason == "" && r.calls.has(p.ID))
		p.Doubtful = r.usesOtherPort()
	}
	return reply, true
}

// sendLarge tests the path MTU. It pads a HELLO to fill a full-size TCP segment, so any answer
// proves that such segments reach the peer. If bothWays is true, the peer has replied to the
// doctor and so pads its answer, and sendLarge checks that direction too.
func (r *run) sendLarge(ctx context.Context, p doctor.Peer, bothWays bool) doctor.Result {
	t, _ := r.greet(ctx, &p, append(r.hello(wire.PurposeProbe, r.ownPort(), wire.Slots{}), doctor.Padding()...))
	if t == nil {
		if p.Reason == wire.ReasonHandshake {
			return doctor.No
		}
		return doctor.Unknown
	}
	defer t.close()
	rest, late := t.rest()
	switch {
	case !bothWays || len(rest) >= doctor.PaddingBytes:
		return doctor.Yes
	case late:
		return doctor.No
	}
	return doctor.Unknown
}

// answersInTheClear is called after a TLS handshake has timed out. It sends a short plaintext line,
// and reports whether the peer promptly rejects it for lacking the key. If so, small packets get
// through but the handshake's large ones do not, which indicates an MTU problem.
func (r *run) answersInTheClear(ctx context.Context, addr netip.AddrPort) bool {
	conn, err := r.dial(ctx, addr, dialFor)
	if err != nil {
		return false
	}
	t := newTalk(ctx, conn, handshakeFor)
	defer t.close()
	t.write(wire.AppendPong(nil, wire.Pong{}))
	_, reason := t.readHello()
	return reason == wire.ReasonKey
}
