package diagnosis

import (
	"net/netip"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
	"hearsay/peer/node/internal/shell"
)

const otherVersionText = "a peer here speaks another version of the protocol; messages do not pass between it and this one"

// heardStranger records an announcement from a peer with a different key.
type heardStranger struct {
	doctor.Stranger
	at time.Time // when the announcement arrived
}

// HeardOtherKey records an announcement from a peer that has none of our keys. It runs outside the event loop.
func (m *Monitor) HeardOtherKey(from netip.AddrPort, a *wire.Announcement) {
	if a.Slots != (wire.Slots{}) { // Skip publish-only peers and `hearsay doctor`, which never accept links.
		stranger := doctor.Stranger{Name: a.Name, Addr: netip.AddrPortFrom(from.Addr(), a.Port), Reason: wire.ReasonKey}
		m.otherKey.Store(&heardStranger{stranger, time.Now()})
		m.shell.Tell(func(now time.Time) {
			m.roster.NoteStranger(now, stranger.Name, from.Addr().Unmap())
			m.logLockedOut(now)
		})
	}
	m.nameStranger(from, false)
}

// HeardOtherVersion notes and logs an announcement of another protocol version.
func (m *Monitor) HeardOtherVersion(from netip.AddrPort, err *wire.Error) {
	m.solitude.Heard(time.Now(), doctor.Stranger{Addr: from, Reason: err.Reason, Detail: err.Detail})
	m.shell.Warn(otherVersionText, "cause", string(doctor.OtherVersion), "addr", from.Addr().String(), "err", err)
}

// nameStranger logs that the peer at addr has none of our keys.
// Another mesh may share the network permanently, so only the first such peer is logged.
// The exception is a former neighbor that a key change has disconnected, which is logged at a limited rate.
func (m *Monitor) nameStranger(addr netip.AddrPort, wasNeighbor bool) {
	now, last := time.Now().UnixNano(), m.strangerLoggedAt.Load()
	if last != 0 && (!wasNeighbor || now-last < int64(shell.WarnEvery)) || !m.strangerLoggedAt.CompareAndSwap(last, now) {
		return
	}
	if m.cfg.Keys == nil {
		m.shell.Log.Warn("there seems to be a peer with a key, and this one has none; to be in its mesh, start this one with its --key-file",
			"cause", string(doctor.OtherKey), "addr", addr.String())
		return
	}
	m.shell.Log.Warn("there is a peer that has none of this one's keys; if both belong to one mesh, give them the same key file",
		"cause", string(doctor.OtherKey), "addr", addr.String(), "file", m.cfg.Keys.Path(), "keys", m.cfg.Keys.Fingerprints())
}

// noteKeyed logs a warning if this peer has no key, and a peer that it dialled requires one.
func (m *Monitor) noteKeyed(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; m.cfg.Keys == nil && e.Kind == overlay.Dialled && e.Reason == wire.ReasonKey {
			m.nameStranger(e.Addr, false)
		}
	}
}

// MetOtherKey records and logs a connection with a peer that has none of our keys.
func (m *Monitor) MetOtherKey(addr netip.AddrPort) {
	m.noteStrangerAt(addr.Addr().Unmap())
	m.nameStranger(addr, false)
}

// KeysChanged is called when this peer's keys change. It lets nameStranger log the next peer with a different key again.
// It is safe for concurrent use.
func (m *Monitor) KeysChanged() { m.strangerLoggedAt.Store(0) }
