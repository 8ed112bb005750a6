package diagnosis

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// maxEndedLinks is how many ended links the status lists: more than a peer with the default slots can lose at once.
// Beyond it the oldest goes. The core counts them all.
const maxEndedLinks = 16

// EndedLink is a link that the peer no longer has.
type EndedLink struct {
	ID     wire.ID     // the neighbor's ID
	Name   string      // the neighbor's name
	Addr   netip.Addr  // the neighbor's address
	Reason wire.Reason // why the link ended
	At     time.Time   // when it ended
}

// lastChanges are the last changes of a peer's place in the mesh. With them, a client that polls the status learns when
// and why something changed between two polls.
type lastChanges struct {
	ended    []EndedLink // the last links that have ended, the oldest first
	rootedAt time.Time   // when the peer began to follow another root; zero until it has
}

func (c *lastChanges) linkEnded(now time.Time, e *overlay.Effect) {
	if len(c.ended) == maxEndedLinks {
		c.ended = slices.Delete(c.ended, 0, 1)
	}
	c.ended = append(c.ended, EndedLink{ID: e.Link.ID, Name: e.Link.Name, Addr: e.Link.Addr.Addr().Unmap(), Reason: e.Reason, At: now})
}

func (c *lastChanges) observe(events []overlay.Event) {
	for i := range events {
		if events[i].Kind == overlay.Rooted {
			c.rootedAt = events[i].End
		}
	}
}
