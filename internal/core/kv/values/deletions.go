package values

import (
	"slices"

	"hearsay/internal/core/planted"
)

// The table remembers deletions so that a peer that was offline cannot bring a deleted value back. No age limit would be safe,
// because a machine may be off for months. So only the number and size of the deletions are limited. At the limit, the table
// raises its floor and forgets the deletions up to that version. Neighbors exchange their floors, so they forget the same
// deletions.

const (
	// MaxDeletions is how many deletions the table remembers. maxDeletedBytes limits their total size. Deletions do not count
	// toward the limits for values.
	MaxDeletions    = 100_000
	maxDeletedBytes = 64 << 20
	// forgetShare makes the table forget 1/forgetShare of its deletions at the limit, so that the floor rises rarely.
	forgetShare = 8
)

// Floor returns the version up to which deletions are forgotten, or 0 if no deletion was forgotten.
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

// LimitDeletions overrides MaxDeletions. It is for tests.
func (t *Table) LimitDeletions(most int) { t.maxDeletions = most }

// remembers reports whether the table keeps an entry for v.
func (t *Table) remembers(v *Value) bool {
	return !v.Deleted() || v.Version > t.floor && !planted.On(planted.ForgetDeletions)
}

// Erased returns the revision of the last deletion that left no entry in the table. A copy of the table from before that
// revision may still have the deleted value, and [Table.Since] does not list the deletion.
func (t *Table) Erased() uint64 { return t.erased }

// erase applies a deletion that the table does not remember: it removes the topic's old value, if there is one.
func (t *Table) erase(old, deletion *Value) {
	if old == nil {
		return
	}
	// The value has expired. Every copy of the table that has the value expires it too, so no new revision is needed.
	if old.SameMessage(deletion.Stamp) {
		t.erased = max(t.erased, old.Revision)
	} else {
		t.revision++
		t.erased = t.revision
	}
	t.remove(old)
}

// mayRevive reports whether a message for a topic without an entry is so old that the table may have forgotten its deletion.
// Logs still contain such messages, and backfill delivers the newest messages first. It is safe to ignore the message: if the
// value is still current, some table has it, and a round or a republished copy will deliver it.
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
