package node

import (
	"net/netip"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/overlay"
)

// reach is what a node knows of whether others can dial it.
type reach struct {
	callers   doctor.Callers
	check     *time.Timer // nil unless a look at the callers is due
	saidGuest bool
	saidMoved bool
}

// noteCalls notes who has dialled this peer. The doctor dials where it likes, and proves nothing of the advertised address.
func (n *Node) noteCalls(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == overlay.Accepted && e.Peer != "" && e.Name != doctor.Caller {
			n.evidence.reach.callers.Called(e.Peer)
		}
	}
}

// explainReach is called for each new link. The log says once that the port has moved, and once that this peer is a guest.
func (n *Node) explainReach() {
	r := &n.evidence.reach
	if port := n.movedTo(); port != 0 && !r.saidMoved {
		r.saidMoved = true
		f := doctor.Moved(port)
		n.shell.Log.Info(f.Text, "cause", string(f.Cause), "remedy", f.Remedy) // no warning: each further peer of a machine moves
	}
	if r.saidGuest || r.check != nil || n.cfg.SendOnly {
		return
	}
	r.check = n.shell.After(doctor.GuestAfter, func(now time.Time) {
		r.check = nil
		if f, guest := n.whyGuest(now); guest {
			r.saidGuest = true
			n.logFinding(f)
		} else if _, later := n.whyGuest(now.Add(doctor.GuestAfter)); later {
			n.explainReach() // its links are too young to tell
		}
	})
}

// whyGuest reports whether the neighbors cannot dial this peer.
func (n *Node) whyGuest(now time.Time) (f doctor.Finding, guest bool) {
	if n.cfg.SendOnly {
		return f, false
	}
	var neighbors []doctor.Neighbor
	for _, l := range n.shell.Mesh.Status(now).Links {
		local := l.Addr.Addr().IsLoopback()
		if c := n.conns[l.Conn]; c != nil {
			own, _ := netip.ParseAddrPort(c.net.LocalAddr().String()) // without one, it is another machine
			local = local || own.Addr().Unmap() == l.Addr.Addr()
		}
		neighbors = append(neighbors, doctor.Neighbor{ID: l.ID, Name: l.Name, Local: local, Age: now.Sub(l.Since)})
	}
	return n.evidence.reach.callers.Explain(neighbors, n.addr.Port(), n.cfg.Advertise)
}
