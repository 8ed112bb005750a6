package plumtree

import (
	"time"

	"hearsay/peer/wire"
)

// These are the calls by which rounds of values stay behind the messages.

// Expects reports whether repair is getting a message from a neighbor, and our mark of its origin has moved since a time.
func (t *Tree) Expects(name wire.Origin, seq uint64, since time.Duration) bool {
	o := t.byName[name]
	if o == nil || !t.repair.waitsFor(o) || o.movedAt < since {
		return false
	}
	for _, l := range t.links {
		if l.after(o) < seq && seq <= l.view(o).has {
			return true
		}
	}
	return false
}

// Announce tells the far side of conn every mark that it does not know.
func (t *Tree) Announce(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		t.repair.announce.tellAll(l)
	}
}
