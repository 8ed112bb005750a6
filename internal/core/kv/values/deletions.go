package values

import (
	"slices"

	"hearsay/internal/core/planted"
)

// The table keeps a tombstone for each deletion, so that a peer that was offline cannot bring a deleted value back. No age
// limit would be safe, because a machine may be off for months. So only the number and size of the tombstones are limited.
//
// At the limit, the table discards all tombstones up to some version. That version is called the floor. Neighbors exchange
// their floors, so they discard the same tombstones.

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

// Erased returns the revision of the last deletion for which the table keeps no tombstone. [Table.Since] cannot list such a
// deletion. So a copy of the table from before that revision may still have the deleted value.
func (t *Table) Erased() uint64 { return t.erased }

// erase applies a deletion that the table does not remember: it removes the topic's old value, if there is one.
func (t *Table) erase(old, deletion *Value) {
	if old == nil {
		return
	}
	// This deletion is the expiry of old. Every copy of the table expires the value by its own timer, so the change needs no
	// new revision.
	if old.SameMessage(deletion.Stamp) {
		t.erased = max(t.erased, old.Revision)
	} else {
		t.revision++
		t.erased = t.revision
	}
	t.remove(old)
}

// mayRevive reports whether a message could bring a deleted value back. The caller has found no entry for the topic. If the
// version is at or below t.floor, the table may have had a later tombstone and discarded it. Such old messages do arrive,
// because backfill delivers the newest messages first.
//
// It is safe to ignore the message. If its value is still current, another peer's table has it, and anti-entropy will deliver
// it.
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
