package diagnosis

import (
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/overlay"
)

// reachability is what a node knows of whether others can dial it.
type reachability struct {
	callers     doctor.Callers // the peers that have dialled it
	check       *time.Timer    // nil unless a look at the callers is due
	loggedGuest bool           // the log has said that this peer is a guest
	loggedMoved bool           // the log has said that its port has moved
}

// noteCalls notes who has dialled this peer. The doctor dials where it likes, and proves nothing of the advertised address.
func (m *Monitor) noteCalls(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == overlay.Accepted && e.Peer != "" && e.Name != doctor.Caller {
			m.reachability.callers.Called(e.Peer)
		}
	}
}

// explainReach is called for each new link. The log says once that the port has moved, and once that this peer is a guest.
func (m *Monitor) explainReach() {
	r := &m.reachability
	if port := m.links.MovedTo(); port != 0 && !r.loggedMoved {
		r.loggedMoved = true
		f := doctor.Moved(port)
		m.shell.Log.Info(f.Text, "cause", string(f.Cause), "remedy", f.Remedy) // no warning: each further peer of a machine moves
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
			m.explainReach() // its links are too young to tell
		}
	})
}

// whyGuest reports whether the neighbors cannot dial this peer.
func (m *Monitor) whyGuest(now time.Time) (f doctor.Finding, guest bool) {
	if m.cfg.SendOnly {
		return f, false
	}
	var neighbors []doctor.Neighbor
	for _, l := range m.shell.Mesh.Status(now).Links {
		own := m.links.LocalAddr(l.Conn) // without one, it is another machine
		local := l.Addr.Addr().IsLoopback() || own.IsValid() && own == l.Addr.Addr()
		neighbors = append(neighbors, doctor.Neighbor{ID: l.ID, Name: l.Name, Local: local, Age: now.Sub(l.Since)})
	}
	return m.reachability.callers.Explain(neighbors, m.links.Addr().Port(), m.cfg.Advertise)
}
