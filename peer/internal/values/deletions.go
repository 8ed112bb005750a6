package values

import (
	"slices"

	"hearsay/peer/planted"
)

// A deletion is remembered so that a peer that was away cannot bring the value back. No age makes that safe, since a machine may
// be off for a winter. So only their number is bounded. At the limit the table raises its floor, and forgets the deletions up to
// that version. Neighbors tell each other their floors, and so forget the same ones.

const (
	// MaxDeletions is how many deletions are remembered, and maxDeletedBytes how much they may take. They leave values all their room.
	MaxDeletions    = 100_000
	maxDeletedBytes = 64 << 20
	// forgetShare of the deletions go at the limit, so that the floor rises seldom.
	forgetShare = 8
)

// Floor is the version up to which deletions are forgotten; 0 if none is.
func (t *Table) Floor() uint64 { return t.floor }

// RaiseFloor forgets the deletions up to a version.
func (t *Table) RaiseFloor(version uint64) {
	if version <= t.floor {
		return
	}
	t.floor = version
	for _, v := range t.changes {
		if !v.Replaced && v.Deleted() && v.Version <= version {
			t.stats.Forgotten++
			t.erased = max(t.erased, v.Revision)
			t.remove(v)
		}
	}
}

// LimitDeletions takes the place of MaxDeletions, for tests.
func (t *Table) LimitDeletions(most int) { t.maxDeletions = most }

// remembers reports whether the table keeps an entry for v.
func (t *Table) remembers(v *Value) bool {
	return !v.Deleted() || v.Version > t.floor && !planted.On(planted.ForgetDeletions)
}

// Erased is the revision of the last deletion that has left no entry. A copy of the table that is older may still have the value,
// and [Table.Since] does not say so.
func (t *Table) Erased() uint64 { return t.erased }

// erase removes a topic's value, if it has one, for a deletion that is not remembered.
func (t *Table) erase(old, deletion *Value) {
	if old == nil {
		return
	}
	if old.SameMessage(deletion.Stamp) { // it has expired, as it does in each copy that has it
		t.erased = max(t.erased, old.Revision)
	} else {
		t.revision++
		t.erased = t.revision
	}
	t.remove(old)
}

// mayRevive reports whether a message for a topic without an entry is so old that its deletion may be forgotten. Logs keep such
// messages, and history comes the newest first. If the value still counts, some table has it, and a round or a copy brings it.
func (t *Table) mayRevive(a *Arrival) bool {
	return a.Head.Version <= t.floor && !a.isCopy() && !a.Saved && !a.Own
}

// boundDeletions forgets the oldest deletions if there are too many.
func (t *Table) boundDeletions() {
	if t.stats.Deletions <= t.maxDeletions && t.deletedBytes <= maxDeletedBytes {
		return
	}
	versions := make([]uint64, 0, t.stats.Deletions)
	for _, v := range t.changes {
		if !v.Replaced && v.Deleted() {
			versions = append(versions, v.Version)
		}
	}
	slices.Sort(versions)
	t.RaiseFloor(versions[len(versions)/forgetShare])
}
