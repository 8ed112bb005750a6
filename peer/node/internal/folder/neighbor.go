package folder

import (
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/peer/node/internal/shell"
)

// WindowToldWithin is how long CompareWindow waits after a link comes up.
// By then, the neighbor has certainly reported its retention limits.
const WindowToldWithin = time.Second

// KeepsLessText is the warning that CompareWindow logs.
const KeepsLessText = "a neighbor keeps much less than this peer, so it cannot pass on older messages, and readers may miss them after a long absence; " +
	"give all peers --data and the same --retain and --retain-bytes"

// CompareWindow logs a warning if a new neighbor's retention limits are much lower than this peer's. It does nothing without a
// data folder.
func (f *Folder) CompareWindow(e *overlay.Effect) {
	if f == nil {
		return
	}
	conn, name := e.Conn, e.Link.Name
	f.shell.After(WindowToldWithin, func(time.Time) {
		if w, less := f.shell.Mesh.KeepsMuchLess(conn); less && w.Told {
			f.shell.Warn(KeepsLessText, "peer", name, "retain", shell.Days(w.Retain), "retain_bytes", w.Bytes)
		}
	})
}
