package node

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/roll"
)

// AbsentMachine is a machine that the roster lists as missing or stopped, or that was just removed.
type AbsentMachine struct {
	Name   string `json:"name"`    // The machine's name
	State  string `json:"state"`   // "stopped" if the machine was shut down cleanly, "removed" for an hour after hearsay members --remove, and otherwise "missing"
	AwayMS int64  `json:"away_ms"` // How long the machine has been in that state

	Vanished bool `json:"vanished,omitempty"` // True if a running peer saw the missing machine vanish. Otherwise it may have stopped cleanly while no other peer ran
}

// absencesValidFor is how long an unchanged roster's list is reused. Its entries expire with time.
const absencesValidFor = time.Minute

// removalShownFor is how long a removed machine stays in the list. A monitor needs that, because a
// machine can be stopped and removed between two scrapes.
const removalShownFor = time.Hour

// absences caches the absent machines for the status, because listing them reads all kept values.
// Only the event loop accesses it.
type absences struct {
	list     []AbsentMachine
	listedAt time.Time
	revision uint64 // The revision of the roster at listedAt.
}

// refresh lists the machines again if the list may be out of date.
func (a *absences) refresh(roster *roll.Roster, log *journal.Log, now time.Time) {
	revision := log.ValueTable().RosterRevision()
	if revision == a.revision && now.Sub(a.listedAt) < absencesValidFor {
		return
	}
	*a = absences{listedAt: now, revision: revision}
	for _, m := range roster.Machines() {
		if m.Marked() {
			a.list = append(a.list, AbsentMachine{Name: m.Name, State: "missing", AwayMS: m.Away(now).Milliseconds(), Vanished: m.Dated})
		}
	}
	for _, m := range roster.Stopped(now) {
		a.list = append(a.list, AbsentMachine{Name: m.Name, State: "stopped", AwayMS: m.Away.Milliseconds()})
	}
	for _, m := range roster.Removals(now) {
		if ago := max(log.Instant(now)-m.At, 0); ago < removalShownFor {
			a.list = append(a.list, AbsentMachine{Name: m.Name, State: "removed", AwayMS: ago.Milliseconds()})
		}
	}
}

// addTo adds the machines to status, except those that have returned before their new record.
func (a *absences) addTo(status *Status, now time.Time) {
	for _, m := range a.list {
		isNeighbor := slices.ContainsFunc(status.Links, func(l LinkStatus) bool { return l.Name == m.Name })
		if m.Name != status.Name && !isNeighbor {
			m.AwayMS += now.Sub(a.listedAt).Milliseconds()
			status.Absent = append(status.Absent, m)
		}
	}
}
