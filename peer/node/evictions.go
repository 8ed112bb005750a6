package node

import (
	"hearsay/peer/internal/doctor"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// evictions is what a node knows of links that made room for other peers.
type evictions struct {
	doctor.Evictions
	lines shell.Ration // of the log
}

// noteEviction notes the end of a link, and warns if peers keep evicting each other.
func (n *Node) noteEviction(e *overlay.Effect) {
	if e.Reason != wire.ReasonRoom {
		return
	}
	now := n.shell.Now()
	seen := &n.evidence.evictions
	seen.Evicted(now, e.Link.ID, e.Link.Name, e.Link.Out)
	f, evicting := seen.Explain(now)
	if !evicting {
		return
	}
	if due, _ := seen.lines.Take(now, 1); due {
		n.logFinding(f)
	}
}
