package roll

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// A machine that stops cleanly deletes its own record. The table remembers which peer wrote a deletion, and when. So a
// machine's own deletion shows that it was stopped and has not returned. A deletion by any other peer removes the machine from
// the roster.

const (
	// maxStopped is how many stopped machines are listed. The oldest are omitted. A limit is needed because containers may get
	// a new name at each start.
	maxStopped = 100
	// lockedOutFor is how long a machine counts as locked out after it was last seen with a different key. It is long because
	// peers that have links announce themselves only about once a minute, and take turns.
	lockedOutFor = 5 * time.Minute
)

// StoppedMachine is a machine that was stopped cleanly, and has not returned.
type StoppedMachine struct {
	Name string
	Away time.Duration
}

// Stopped returns the machines that were stopped within this peer's retention time, sorted by name.
func (r *Roster) Stopped(now time.Time) (list []StoppedMachine) {
	for _, v := range r.peer.Log.ValueTable().Since(0) {
		if away, stopped := r.stoppedFor(now, v); stopped {
			list = append(list, StoppedMachine{Name: v.Name, Away: away})
		}
	}
	if len(list) > maxStopped {
		r.limits["roster-stopped"]++
		slices.SortFunc(list, func(a, b StoppedMachine) int { return cmp.Compare(a.Away, b.Away) })
		list = list[:maxStopped]
	}
	slices.SortFunc(list, func(a, b StoppedMachine) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// stoppedFor reports whether v is a machine's deletion of its own record within the retention, and returns its age.
func (r *Roster) stoppedFor(now time.Time, v *values.Value) (away time.Duration, stopped bool) {
	if !v.Deleted() || !strings.HasPrefix(v.Topic, values.RosterTopics) || v.Topic != Topic(v.Name) {
		return 0, false
	}
	away = max(r.peer.Log.Instant(now)-v.Published, 0)
	return away, away < r.peer.Retain
}

// IsGone reports whether the roster in table shows that one run of a machine is out of reach: the
// machine is stopped, removed or marked as missing, or its record is that of another run.
func IsGone(table *values.Table, name string, run wire.ID) bool {
	v := table.Get(Topic(name))
	if v == nil {
		return false
	}
	record, ok := Parse(v.Text)
	return !ok || record.Marked() || v.Origin.ID() != run
}

// LockedOut is a machine that is missing or stopped, and that seems to run with another key.
type LockedOut struct {
	Name string
	Addr netip.Addr

	seenAt   time.Time
	revision uint64 // the revision of the machine's record at seenAt; it changes when the machine returns or is forgotten
}

// NoteStranger is called for a peer that shares no key with this peer. If the peer has the name of a missing or stopped
// machine, NoteStranger records it as locked out and returns true. Any other such peer belongs to another mesh.
func (r *Roster) NoteStranger(now time.Time, name string, addr netip.Addr) bool {
	if !r.isAbsent(now, name) {
		return false
	}
	r.lockedOut[name] = LockedOut{Name: name, Addr: addr, seenAt: now, revision: r.revisionOf(Topic(name))}
	return true
}

// LockedOut returns the machines that are locked out, sorted by name.
func (r *Roster) LockedOut(now time.Time) (list []LockedOut) {
	for name, m := range r.lockedOut {
		if now.Sub(m.seenAt) < lockedOutFor && m.revision == r.revisionOf(Topic(name)) && r.isAbsent(now, name) {
			list = append(list, m)
		} else {
			delete(r.lockedOut, name)
		}
	}
	slices.SortFunc(list, func(a, b LockedOut) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// isAbsent reports whether a machine is marked as missing, or listed as stopped.
func (r *Roster) isAbsent(now time.Time, name string) bool {
	v := r.peer.Log.ValueTable().Get(Topic(name))
	if v == nil || r.isNear(name) {
		return false
	}
	_, stopped := r.stoppedFor(now, v)
	record, ok := Parse(v.Text)
	return stopped || ok && record.Marked()
}
