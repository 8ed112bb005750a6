package roll

import (
	"slices"
	"time"
)

// A message that no reachable peer has may still be in the data folder of another machine. This file
// tells the broadcast layer which machines are worth waiting for.

// folderHeader is a header of the deletion with which a machine leaves the roster. It has the
// meaning of Record.Folder.
const folderHeader = "folder"

// folder describes another machine that has a data folder.
type folder struct {
	name   string
	absent bool // The machine is marked as missing, or was stopped.
}

// AbsentFolders returns the sorted names of the machines with a data folder that are missing or
// stopped.
func (r *Roster) AbsentFolders(now time.Time) (names []string) {
	r.Survey(now)
	alone := len(r.neighbors.linked) == 0
	for _, f := range r.survey.folders {
		if (f.absent || alone) && !r.isNear(f.name) {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return names
}

// HasLostStranger reports whether a neighbor has left before its record arrived, and is still unknown.
// The records of other machines may then be missing too.
func (r *Roster) HasLostStranger() bool {
	return r.neighbors.stranger != "" && !r.Knows(r.neighbors.stranger, 0)
}

// IsDistantFolder reports whether a machine with a data folder is reachable only through other peers.
func (r *Roster) IsDistantFolder(now time.Time, name string) bool {
	r.Survey(now)
	return !r.isNear(name) && slices.Contains(r.survey.folders, folder{name: name})
}

// Knows reports whether the roster has any information on a machine, even that it was removed. A
// removal from before the machine last published concerns its predecessor, and does not count.
func (r *Roster) Knows(name string, published time.Duration) bool {
	if r.isNear(name) {
		return true
	}
	v := r.peer.Log.ValueTable().Get(Topic(name))
	if v == nil {
		return false
	}
	removed := v.Deleted() && !v.Expired && v.Name != name
	return !removed || v.Published >= published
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
