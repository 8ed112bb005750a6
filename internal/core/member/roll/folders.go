package roll

import (
	"slices"
	"time"
)

// A message that no reachable peer has may still be in the data folder of another machine. This file
// tells the broadcast layer which machines are worth waiting for.

// AbsentFolders returns the sorted names of the machines with a data folder that are missing or
// stopped.
func (r *Roster) AbsentFolders(now time.Time) (names []string) {
	near := r.near(now)
	alone := len(r.neighbors.linked) == 0
	for _, m := range r.directory(now).machines {
		if m.Folder && (m.isAbsent() || alone) && !near[m.Topic] {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// HasLostStranger reports whether a neighbor has left before its record arrived, and is still unknown.
// The records of other machines may then be missing too.
func (r *Roster) HasLostStranger() bool {
	return r.neighbors.stranger != "" && !r.Knows(r.neighbors.stranger, 0)
}

// IsDistantFolder reports whether a machine with a data folder is reachable only through other peers.
func (r *Roster) IsDistantFolder(now time.Time, name string) bool {
	near := r.near(now)
	isDistant := func(m *Machine) bool { return m.Folder && !m.isAbsent() && !near[m.Topic] }
	return slices.ContainsFunc(r.directory(now).byName[name], isDistant)
}

// Knows reports whether the roster has any information on a machine, even that it was removed. A
// removal from before the machine last published concerns its predecessor, and does not count.
func (r *Roster) Knows(name string, published time.Duration) bool {
	if r.isNear(name) {
		return true
	}
	return slices.ContainsFunc(r.directory(r.peer.Log.Now()).allByName[name], func(m *Machine) bool {
		return m.state != removed || m.expired || m.Written.Sub(r.started) >= published
	})
}

// Removal says that another peer has deleted a machine's record.
type Removal struct {
	Name string
	At   time.Duration // The time of the deletion, since this peer's start.
}

// Removals lists the machines that were removed from the roster. The caller must not change the list.
func (r *Roster) Removals(now time.Time) []Removal {
	r.Survey(now)
	return r.survey.removals
}
