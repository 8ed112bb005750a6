package folder

import (
	"time"

	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
)

// WindowToldWithin is how long after a link has come up its far side has surely said how much it keeps.
const WindowToldWithin = time.Second

// KeepsLessText is the warning of CompareWindow.
const KeepsLessText = "a neighbor keeps much less than this peer, so it cannot pass on older messages, and readers may miss them after a long absence; " +
	"give all peers --data and the same --retain and --retain-bytes"

// CompareWindow has a peer with a data folder warn of a new neighbor that keeps much less.
func (f *Folder) CompareWindow(e *overlay.Effect) {
	if f == nil {
		return
	}
	conn, name := e.Conn, e.Link.Name
	f.shell.After(WindowToldWithin, func(time.Time) {
		switch w, less := f.shell.Mesh.KeepsMuchLess(conn); {
		case less && w.Told:
			f.shell.Warn(KeepsLessText, "peer", name, "retain", shell.Days(w.Retain), "retain_bytes", w.Bytes)
		case less:
			f.shell.Warn(KeepsLessText, "peer", name, "retain", "unknown: it is of an earlier release")
		}
	})
}
