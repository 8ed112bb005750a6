package node

import (
	"time"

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
	time.AfterFunc(windowToldWithin, func() {
		n.tell(func(time.Time) {
			switch w, less := n.mesh.KeepsMuchLess(conn); {
			case less && w.Told:
				n.warn(keepsLessText, "peer", name, "retain", days(w.Retain), "retain_bytes", w.Bytes)
			case less:
				n.warn(keepsLessText, "peer", name, "retain", "unknown: it is of an earlier release")
			}
		})
	})
}
