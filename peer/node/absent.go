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

// removalShownFor is how long a removed machine stays in the list. A monitor needs that, because a
// machine can be stopped and removed between two scrapes.
const removalShownFor = time.Hour

// addAbsent adds the absent machines to status, except those that have returned before their new record.
func addAbsent(status *Status, roster *roll.Roster, log *journal.Log, now time.Time) {
	near := roll.Runs{ID(status.ID): status.Name}
	for _, l := range status.Links {
		near[ID(l.ID)] = l.Name
	}
	for _, m := range roster.Missing(now, now, near) {
		if m.Marked() {
			status.Absent = append(status.Absent, AbsentMachine{Name: m.Name, State: "missing", AwayMS: m.Away(now).Milliseconds(), Vanished: m.Dated})
		}
	}
	for _, m := range roster.Stopped(now, near) {
		status.Absent = append(status.Absent, AbsentMachine{Name: m.Name, State: "stopped", AwayMS: m.Away(now).Milliseconds()})
	}
	for _, m := range roster.Removals(now) {
		ago := max(log.Instant(now)-m.At, 0)
		if ago >= removalShownFor || m.Name == status.Name {
			continue
		}
		if !slices.ContainsFunc(status.Links, func(l LinkStatus) bool { return l.Name == m.Name }) {
			status.Absent = append(status.Absent, AbsentMachine{Name: m.Name, State: "removed", AwayMS: ago.Milliseconds()})
		}
	}
}
