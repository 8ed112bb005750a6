package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/paste"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/roll"
)

// WatchRoster gives the monitor the list of the mesh's machines. It is called before the loop's first turn.
func (m *Monitor) WatchRoster(roster *roll.Roster) { m.roster = roster }

// noteStrangerAt tells the roster of a stranger that has given no name, as happens without multicast. The last neighbors at its
// address stand for it. A loopback address identifies no machine.
func (m *Monitor) noteStrangerAt(addr netip.Addr) {
	if addr.IsLoopback() {
		return
	}
	for _, link := range slices.Backward(m.changes.ended) {
		if link.Addr == addr && m.roster.NoteStranger(m.shell.Now(), link.Name, addr) {
			return
		}
	}
}

// lockedOutWarning names a machine that has left the mesh, and runs with another key. A peer without links gives no such warning:
// it may be the one with the wrong key, and whyAlone explains that.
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
	remedy := fmt.Sprintf("give it this mesh's key file; if it was shut out on purpose, run `peer members --forget %s`", paste.Word(first.Name, "NAME"))
	return Warning{Cause: string(doctor.LockedOut), Text: text, Remedy: remedy}, true
}
