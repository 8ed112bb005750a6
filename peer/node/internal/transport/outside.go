package transport

import (
	"net/netip"
	"time"

	"hearsay/internal/core/wire"
)

// refuseDial ends a dial to an address outside the perimeter before it has sent a frame.
func (l *Links) refuseDial(now time.Time, id wire.Conn, why error) {
	l.observer.ConnFailed(id, why)
	l.shell.Mesh.Closed(now, id, wire.ReasonOutside)
}

// refuseOutsider closes a connection from outside the perimeter, after its first bytes. Only a
// HELLO is reported, so that port scans cause no warning.
func (l *Links) refuseOutsider(now time.Time, c *conn, frames []byte) {
	if len(l.cfg.Join) > 0 && !l.resolver.resolved {
		l.shell.Mesh.Break(now, c.id, wire.ReasonBusy) // The join list may still turn out to name it.
		return
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used > 0 && err == nil && f.Verb == wire.VerbHello {
		l.observer.RefusedHello(now, f.Control.(*wire.Hello), remoteOf(c.net).Addr(), c.outside)
	}
	l.shell.Mesh.Break(now, c.id, wire.ReasonOutside)
}

// ignoresOutsider reports whether an announcement comes from outside the perimeter. Anyone can send
// a datagram to this peer's port, and the core would dial its source.
func (a *announcer) ignoresOutsider(now time.Time, from netip.AddrPort, heard *wire.Announcement) bool {
	why := a.cfg.Perimeter.Check(from.Addr())
	if why == nil || heard.ID == a.shell.ID {
		return false
	}
	if heard.Slots != (wire.Slots{}) && !heard.Leaving { // The others never accept a link.
		a.observer.HeardOutsider(now, heard.Name, netip.AddrPortFrom(from.Addr().Unmap(), heard.Port), why)
	}
	return true
}

// Confine narrows the perimeter to loopback, and closes all other connections.
func (l *Links) Confine(now time.Time) {
	l.cfg.Perimeter.Confine()
	for _, id := range l.connIDs() {
		if c := l.conns[id]; c != nil && l.cfg.Perimeter.Check(remoteOf(c.net).Addr()) != nil {
			l.shell.Mesh.Break(now, id, wire.ReasonOutside)
		}
	}
}
