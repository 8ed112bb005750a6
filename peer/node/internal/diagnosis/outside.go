package diagnosis

import (
	"net/netip"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/peer/node/internal/shell"
)

// outsideFor is how long a refusal stays in the status. A refused peer tries again well within it.
const outsideFor = 2 * time.Minute

// outsider is the last refusal of an address outside a perimeter, by this peer or of this peer.
type outsider struct {
	finding doctor.Finding
	addr    netip.Addr
	at      time.Time
	lines   shell.RateLimit
}

// HeardOutsider records the announcement of a peer outside this peer's perimeter.
func (m *Monitor) HeardOutsider(now time.Time, name string, addr netip.AddrPort, why error) {
	m.noteDial(now, doctor.Dial{Name: name, Addr: addr, By: doctor.ByAnnouncement, Reason: wire.ReasonOutside, Detail: why.Error()})
}

// RefusedHello records a peer that has dialled from outside this peer's perimeter. If it has our
// root, it is in the mesh through a peer that accepts it, so nothing is wrong.
func (m *Monitor) RefusedHello(now time.Time, hello *wire.Hello, from netip.Addr, why error) {
	if why == doctor.ErrBeyondLAN && hello.Root == m.shell.Mesh.Status(now).Self.Root {
		return
	}
	who := "the peer " + hello.Name
	if hello.Name == doctor.Caller {
		who = "a run of the doctor"
	}
	m.RefusedOutsider(now, who, from, why)
}

// RefusedOutsider records a connection from outside this peer's perimeter.
func (m *Monitor) RefusedOutsider(now time.Time, who string, from netip.Addr, why error) {
	m.noteOutside(now, from, doctor.RefusedOutsider(who, from, why))
}

// noteDial records the result of a dial. A refusal for an address is reported even while this peer
// has other links, because it may split the mesh permanently. That does not hold for a peer that
// a neighbor has named, since the neighbor reaches it.
func (m *Monitor) noteDial(now time.Time, d doctor.Dial) {
	m.solitude.Dialled(now, d)
	foundItself := d.By == doctor.ByJoin || d.By == doctor.ByAnnouncement
	if d.Reason == wire.ReasonOutside && foundItself {
		m.noteOutside(now, d.Addr.Addr(), d.ExplainOutside())
	}
}

func (m *Monitor) noteOutside(now time.Time, addr netip.Addr, f doctor.Finding) {
	o := &m.outsider
	o.finding = f
	o.addr = addr
	o.at = now
	if due, _ := o.lines.Take(now, 1); due {
		m.logFinding(f)
	}
}

// linkedWith ends the warning about an address to which a link has come up.
func (o *outsider) linkedWith(addr netip.Addr) {
	if o.addr == addr {
		o.at = time.Time{}
	}
}

func (o *outsider) explain(now time.Time) (f doctor.Finding, recent bool) {
	return o.finding, now.Sub(o.at) < outsideFor
}
