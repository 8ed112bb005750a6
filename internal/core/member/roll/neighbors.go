package roll

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// vanishedFor is how long a former neighbor that is not in the roster counts as missing after its link broke. An
	// operator cannot remove such a peer, as it has no record, so it needs a timeout. The value equals the time for which
	// the log waits for an announced message.
	vanishedFor = 10 * time.Minute
	// maxVanished is how many such former neighbors are remembered. At the limit the oldest is dropped, because it would expire
	// first.
	maxVanished = 16
)

// neighbors is what the roster knows about this peer's links.
type neighbors struct {
	linked     map[wire.Conn]string // the names of the long-lived neighbors that have reported which messages they have
	unlinkedAt time.Time            // when a link in the map linked last ended; initially the peer's start
	vanished   []vanished           // the oldest first
	stranger   string               // the first neighbor that left while the roster had no information on it
}

// vanished is a former neighbor that has no record: a Go program that is not listed.
type vanished struct {
	name     string
	at       time.Time // when the link broke
	revision uint64    // the revision of the neighbor's deleted record when the link broke; 0 if there was none
}

// LinkUp is called when a long-lived neighbor has reported which messages it has.
func (r *Roster) LinkUp(now time.Time, conn wire.Conn, name string) {
	r.noteRunning(now)
	r.neighbors.linked[conn] = name
	r.neighbors.forget(name)
	r.noteSeen(name)
}

// LinkDown is called when a link has ended. broke is true if neither side closed the link on purpose.
func (r *Roster) LinkDown(now time.Time, conn wire.Conn, broke bool) {
	r.noteRunning(now)
	n := &r.neighbors
	name, counted := n.linked[conn]
	delete(n.linked, conn)
	// Even a link that was closed cleanly may have been the last path to other machines.
	if counted || broke {
		r.doubt(now)
	}
	if !counted {
		return
	}
	n.unlinkedAt = now
	if !r.HasLostStranger() && !r.Knows(name, 0) {
		n.stranger = name
	}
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

// MissesRecently reports whether this peer has recently become isolated: it has no neighbor, knows of some other peer, and has
// started or lost its last link within the last ten minutes.
func (r *Roster) MissesRecently(now time.Time) bool {
	n := &r.neighbors
	return len(n.linked) == 0 && now.Sub(n.unlinkedAt) <= vanishedFor && len(r.distant(now)) > 0
}

// isNear reports whether name belongs to this peer or to a neighbor.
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

// stillVanished returns the former neighbors without a record that still count as missing. A neighbor leaves the list when its
// record changes, because the record then describes its state.
func (r *Roster) stillVanished(now time.Time) []vanished {
	n := &r.neighbors
	n.vanished = slices.DeleteFunc(n.vanished, func(v vanished) bool {
		return now.Sub(v.at) > vanishedFor || r.revisionOf(Topic(v.name)) != v.revision
	})
	return n.vanished
}
