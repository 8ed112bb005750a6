package diagnosis

import (
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/member/overlay"
)

// reachability tracks whether other peers can dial this node.
type reachability struct {
	callers     doctor.Callers // the peers that have dialled this node
	check       *time.Timer    // the timer for the next check of callers; nil if none is scheduled
	loggedGuest bool           // the warning that neighbors cannot dial this node has been logged
	loggedMoved bool           // the notice that this node does not listen on the default port has been logged
}

// noteCalls records which peers have dialled this peer. It ignores `hearsay doctor`, which can dial any address and so does not
// prove that the advertised address works.
func (m *Monitor) noteCalls(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == overlay.Accepted && e.Peer != "" && e.Name != doctor.Caller {
			m.reachability.callers.Called(e.Peer)
		}
	}
}

// explainReach logs why other peers may be unable to dial this one. It is called for each new link.
// It logs once if this peer is not on the default port, and once if no neighbor has managed to dial it.
func (m *Monitor) explainReach() {
	r := &m.reachability
	if port := m.links.MovedTo(); port != 0 && !r.loggedMoved {
		r.loggedMoved = true
		f := doctor.Moved(port)
		// This is not a warning, because every additional peer on a host has to use another port.
		m.shell.Log.Info(f.Text, "cause", string(f.Cause), "remedy", f.Remedy)
	}
	if r.loggedGuest || r.check != nil || m.cfg.SendOnly {
		return
	}
	r.check = m.shell.After(doctor.GuestAfter, func(now time.Time) {
		r.check = nil
		if f, guest := m.whyGuest(now); guest {
			r.loggedGuest = true
			m.logFinding(f)
		} else if _, later := m.whyGuest(now.Add(doctor.GuestAfter)); later {
			m.explainReach() // the links are too new to decide, so check again later
		}
	})
}

// whyGuest reports whether the neighbors are unable to dial this peer. If so, it also returns the finding.
func (m *Monitor) whyGuest(now time.Time) (f doctor.Finding, guest bool) {
	if m.cfg.SendOnly {
		return f, false
	}
	var neighbors []doctor.Neighbor
	for _, l := range m.shell.Mesh.Status(now).Links {
		own := m.links.LocalAddr(l.Conn) // if the address is unknown, assume that the neighbor is on another host
		local := l.Addr.Addr().IsLoopback() || own.IsValid() && own == l.Addr.Addr()
		neighbors = append(neighbors, doctor.Neighbor{ID: l.ID, Name: l.Name, Local: local, Age: now.Sub(l.Since)})
	}
	return m.reachability.callers.Explain(neighbors, m.links.Addr().Port(), m.cfg.Advertise)
}
