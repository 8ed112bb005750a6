package roll

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// vanishedFor is how long a peer misses a neighbor without a record whose link has broken. No command can forget such a peer, so
	// the time is that for which the log awaits a message.
	vanishedFor = 10 * time.Minute
	// maxVanished is how many such neighbors are remembered. The oldest makes room, since the later ones are missed for longer.
	maxVanished = 16
)

// neighbors is what the roster knows of this peer's links.
type neighbors struct {
	linked     map[wire.Conn]string // the names of the neighbors that stay, and have told what they have
	unlinkedAt time.Time            // when such a link last ended, or else when the peer started
	vanished   []vanished           // the oldest first
}

// vanished is a former neighbor without a record: a peer of a release before 0.6.0, or a Go program that is not listed.
type vanished struct {
	name     string
	at       time.Time // when its link broke
	revision uint64    // of the deletion of its record at that time; 0 if there was none
}

// LinkUp is called when a neighbor that stays has told what it has.
func (r *Roster) LinkUp(now time.Time, conn wire.Conn, name string) {
	r.noteRunning(now)
	r.neighbors.linked[conn] = name
	r.neighbors.forget(name)
	r.noteSeen(name)
}

// LinkDown is called when a link has ended. Broke says that neither side chose that.
func (r *Roster) LinkDown(now time.Time, conn wire.Conn, broke bool) {
	r.noteRunning(now)
	n := &r.neighbors
	name, counted := n.linked[conn]
	delete(n.linked, conn)
	// A link that ends in good order may have been the last path to other machines too.
	if counted || broke {
		r.doubt(now)
	}
	if !counted {
		return
	}
	n.unlinkedAt = now
	_, listed := r.recordOf(Topic(name))
	if !broke || listed || r.isNear(name) {
		return
	}
	n.forget(name)
	if len(n.vanished) == maxVanished {
		r.limits["roster-vanished"]++
		n.vanished = slices.Delete(n.vanished, 0, 1)
	}
	n.vanished = append(n.vanished, vanished{name: name, at: now, revision: r.revisionOf(Topic(name))})
}

// MissesRecently reports whether a peer without a neighbor knows of another, and has started or lost its last link within ten minutes.
func (r *Roster) MissesRecently(now time.Time) bool {
	n := &r.neighbors
	return len(n.linked) == 0 && now.Sub(n.unlinkedAt) <= vanishedFor && len(r.distant(now)) > 0
}

// isNear reports whether a name is that of this peer or of a neighbor.
func (r *Roster) isNear(name string) bool {
	for _, linked := range r.neighbors.linked {
		if linked == name {
			return true
		}
	}
	return name == r.peer.Name
}

func (n *neighbors) forget(name string) {
	n.vanished = slices.DeleteFunc(n.vanished, func(v vanished) bool { return v.name == name })
}

// stillVanished returns the former neighbors that are missed now. If the record of one has changed, the record tells about it.
func (r *Roster) stillVanished(now time.Time) []vanished {
	n := &r.neighbors
	n.vanished = slices.DeleteFunc(n.vanished, func(v vanished) bool {
		return now.Sub(v.at) > vanishedFor || r.revisionOf(Topic(v.name)) != v.revision
	})
	return n.vanished
}
