package diagnosis

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// maxEndedLinks limits the closed links that the status lists.
// By default a peer has fewer links than this, so the list is complete even if all close together.
// At the limit, the oldest entry is dropped, but the status counters still include it.
const maxEndedLinks = 16

// EndedLink is a link that the peer no longer has.
type EndedLink struct {
	ID     wire.ID     // the neighbor's ID
	Name   string      // the neighbor's name
	Addr   netip.Addr  // the neighbor's address
	Reason wire.Reason // why the link ended
	At     time.Time   // when it ended
}

// lastChanges records recently closed links, and when the root of the broadcast tree last changed.
// From these, a client that polls the status can learn when and why the topology changed between two polls.
type lastChanges struct {
	ended    []EndedLink // the most recently closed links, oldest first
	rootedAt time.Time   // when the root last changed; zero if it never has
}

func (c *lastChanges) linkEnded(now time.Time, e *overlay.Effect) {
	if len(c.ended) == maxEndedLinks {
		c.ended = slices.Delete(c.ended, 0, 1)
	}
	c.ended = append(c.ended, EndedLink{ID: e.Link.ID, Name: e.Link.Name, Addr: e.Link.Addr.Addr().Unmap(), Reason: e.Reason, At: now})
}

// lastLeft reports whether the most recent link ended because the neighbor said goodbye.
func (c *lastChanges) lastLeft() bool {
	return len(c.ended) > 0 && c.ended[len(c.ended)-1].Reason == wire.ReasonGoodbye
}

func (c *lastChanges) observe(events []overlay.Event) {
	for i := range events {
		if events[i].Kind == overlay.Rooted {
			c.rootedAt = events[i].End
		}
	}
}
