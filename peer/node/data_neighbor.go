package node

import (
	"time"

	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
)

// windowToldWithin is how long after a link has come up its far side has surely said how much it keeps.
const windowToldWithin = time.Second

const keepsLessText = "a neighbor keeps much less than this peer, so it cannot pass on older messages, and readers may miss them after a long absence; " +
	"give all peers --data and the same --retain and --retain-bytes"

// compareWindow has a peer with a data folder warn of a new neighbor that keeps much less.
func (n *Node) compareWindow(e *overlay.Effect) {
	if n.store == nil {
		return
	}
	conn, name := e.Conn, e.Link.Name
	n.shell.After(windowToldWithin, func(time.Time) {
		switch w, less := n.shell.Mesh.KeepsMuchLess(conn); {
		case less && w.Told:
			n.shell.Warn(keepsLessText, "peer", name, "retain", shell.Days(w.Retain), "retain_bytes", w.Bytes)
		case less:
			n.shell.Warn(keepsLessText, "peer", name, "retain", "unknown: it is of an earlier release")
		}
	})
}
