package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/member/roll"
	"hearsay/internal/paste"
)

// WatchRoster gives the monitor the list of the mesh's machines. It must be called before the event loop starts.
func (m *Monitor) WatchRoster(roster *roll.Roster) { m.roster = roster }

// noteStrangerAt tells the roster, the list of the mesh's machines, that the peer at addr has a different key.
// The roster needs a name, and a failed handshake gives none. So this tries the names of recent neighbors at that address.
// Loopback addresses are ignored, because they do not identify a machine.
func (m *Monitor) noteStrangerAt(addr netip.Addr) {
	if addr.IsLoopback() {
		return
	}
	for _, link := range slices.Backward(m.changes.ended) {
		if link.Addr == addr && m.roster.NoteStranger(m.shell.Now(), link.Name, addr) {
			m.logLockedOut(m.shell.Now())
			return
		}
	}
}

// logLockedOut logs the warning about a machine with a different key, unless it is the one that was logged last.
func (m *Monitor) logLockedOut(now time.Time) {
	w, found := m.lockedOutWarning(now)
	if found && w != m.loggedLockedOut {
		m.shell.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	m.loggedLockedOut = w
}

// lockedOutWarning returns a warning about a machine that has left the mesh and now runs with a different key. A peer without
// links does not give this warning, because its own key may be the wrong one. whyAlone covers that case.
func (m *Monitor) lockedOutWarning(now time.Time) (w Warning, found bool) {
	list := m.roster.LockedOut(now)
	if len(list) == 0 || m.Alone() {
		return Warning{}, false
	}
	first := list[0]
	text := fmt.Sprintf("the machine %s has left this mesh, and seems to run at %s with another key", first.Name, first.Addr)
	if len(list) > 1 {
		text += fmt.Sprintf(" (%d machines do)", len(list))
	}
	remedy := fmt.Sprintf("give it this mesh's key file; if it was shut out on purpose, run `hearsay members --remove %s`", paste.Word(first.Name, "NAME"))
	return Warning{Cause: string(doctor.LockedOut), Text: text, Remedy: remedy}, true
}
