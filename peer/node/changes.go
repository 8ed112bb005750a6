package node

import (
	"slices"
	"time"

	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// maxEndedLinks is how many ended links the status lists: more than a peer with the default slots can lose at once.
// Beyond it the oldest goes. FaultStatus counts them all.
const maxEndedLinks = 16

// EndedLink is a link that the peer no longer has.
type EndedLink struct {
	ID     string      `json:"id"`     // The neighbor's ID
	Name   string      `json:"name"`   // Its name
	Reason wire.Reason `json:"reason"` // Why the link ended
	AgoMS  int64       `json:"ago_ms"` // How long ago
}

// meshChanges are the last changes of a peer's place in the mesh. With them, a client that polls the status learns when
// and why something changed between two polls.
type meshChanges struct {
	ended    []endedLink // the oldest first
	rootedAt time.Time   // zero until the peer first follows another root
}

type endedLink struct {
	EndedLink
	at time.Time
}

func (c *meshChanges) linkEnded(now time.Time, e *overlay.Effect) {
	if len(c.ended) == maxEndedLinks {
		c.ended = slices.Delete(c.ended, 0, 1)
	}
	link := EndedLink{ID: string(e.Link.ID), Name: e.Link.Name, Reason: e.Reason}
	c.ended = append(c.ended, endedLink{link, now})
}

func (c *meshChanges) observe(events []overlay.Event) {
	for i := range events {
		if events[i].Kind == overlay.Rooted {
			c.rootedAt = events[i].End
		}
	}
}

func (c *meshChanges) addTo(s *Status, now time.Time) {
	for _, link := range c.ended {
		link.AgoMS = max(0, now.Sub(link.at).Milliseconds())
		s.EndedLinks = append(s.EndedLinks, link.EndedLink)
	}
	if !c.rootedAt.IsZero() {
		s.RootSinceMS = max(1, now.Sub(c.rootedAt).Milliseconds())
	}
}
