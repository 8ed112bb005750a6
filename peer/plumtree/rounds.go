package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// These are the calls by which rounds of values stay behind the messages.

// Expects reports whether a message that readers will get is on its way from a neighbor, and some of its origin has come since a time.
func (t *Tree) Expects(name wire.Origin, seq uint64, since time.Duration) bool {
	o := t.byName[name]
	if o == nil || max(o.movedAt, o.backfill.progressAt) < since {
		return false
	}
	return t.repair.brings(o, seq) || t.backfill.brings(o, seq)
}

// brings reports whether a neighbor is to push message seq of o.
func (r *repair) brings(o *origin, seq uint64) bool {
	has := func(l *link) bool { return l.after(o) < seq && seq <= l.view(o).has }
	return r.waitsFor(o) && slices.ContainsFunc(r.links, has)
}

// brings reports whether a neighbor is to send message seq of o as history, although it may be from after our start. That is how it
// passes on what it got as history itself.
func (b *backfill) brings(o *origin, seq uint64) bool {
	if o.Upto == 0 {
		return b.anyView(o, func(v *view) bool {
			return v.skipAt >= 0 && v.backfill.lack.upto < seq && seq <= min(v.has, v.skip)
		})
	}
	h := o.Hole(seq)
	return h.Awaited && h.At >= 0 && b.claimed(o, &h)
}

// Announce tells the far side of conn every mark that it does not know.
func (t *Tree) Announce(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		t.repair.announce.tellAll(l)
	}
}
