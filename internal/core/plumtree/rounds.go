package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Package rounds synchronizes the key-value table between neighbors. It uses the methods in this
// file to recognize a value whose message is still in flight.

// Expects reports whether message seq of the named origin is in flight from a neighbor, and will be
// delivered to readers. It returns false if no message of that origin has arrived since the given
// time.
func (t *Tree) Expects(name wire.Origin, seq uint64, since time.Duration) bool {
	o := t.byName[name]
	if o == nil || max(o.movedAt, o.backfill.progressAt) < since {
		return false
	}
	return t.repair.brings(o, seq) || t.backfill.brings(o, seq)
}

// Approaches reports whether we are catching up on the named origin, and have not reached message
// seq yet. A message of that origin must have arrived since the given time.
func (t *Tree) Approaches(name wire.Origin, seq uint64, since time.Duration) bool {
	o := t.byName[name]
	return o != nil && 0 < o.Upto && o.Upto < seq && o.movedAt >= since
}

// brings reports whether we expect a neighbor to push message seq of o.
func (r *repair) brings(o *origin, seq uint64) bool {
	has := func(l *link) bool { return l.after(o) < seq && seq <= l.view(o).has }
	return r.waitsFor(o) && slices.ContainsFunc(r.links, has)
}

// brings reports whether we expect a neighbor to send message seq of o as history, even though the
// message may have been published after we started. A neighbor does that with messages that it
// received as history itself.
func (b *backfill) brings(o *origin, seq uint64) bool {
	if o.Upto == 0 {
		return b.anyView(o, func(v *view) bool {
			return v.skipAt >= 0 && v.backfill.lack.upto < seq && seq <= min(v.has, v.skip)
		})
	}
	h := o.Hole(seq)
	return h.Awaited && h.At >= 0 && b.claimed(o, &h)
}

// Announce sends on conn all our high-water marks that the neighbor does not know yet.
func (t *Tree) Announce(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		t.repair.announce.tellAll(l)
	}
}
