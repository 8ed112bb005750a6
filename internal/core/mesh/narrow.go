package mesh

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Window is how long a peer keeps messages, and how many bytes of them.
type Window struct {
	Retain time.Duration
	Bytes  int
	Told   bool // false for a neighbor of an earlier release, which is assumed to have the default limits
}

// KeepsMuchLess reports whether the neighbor on conn keeps less than half of what this peer keeps, by age or by bytes. Such a
// neighbor cannot supply the messages that this peer misses in a long absence. The result is false until the neighbor has sent
// its initial high-water marks.
func (m *Mesh) KeepsMuchLess(conn wire.Conn) (Window, bool) {
	i := slices.IndexFunc(m.noteLinks, func(l *noteLink) bool { return l.conn == conn && l.ready && !l.isShortLived() })
	if i < 0 {
		return Window{}, false
	}
	w := m.noteLinks[i].window()
	bytes := m.cfg.RetainBytes // a default disk limit depends on the disk's size, so only an explicit one is compared
	if m.cfg.DiskChosen {
		bytes = int(min(m.cfg.DiskBytes, math.MaxInt))
	}
	return w, w.Retain < m.cfg.Retain/2 || w.Bytes < bytes/2
}

// Older returns the link and the retention limits of the neighbor of an earlier release that has the shortest retention time.
// The link is 0 if there is no such neighbor. While there is one, this peer republishes values into the log.
func (m *Mesh) Older() (conn wire.Conn, least Window) {
	for _, l := range m.noteLinks {
		if w := l.window(); m.isOlder(l) && (conn == 0 || w.Retain < least.Retain) {
			conn = l.conn
			least = w
		}
	}
	return conn, least
}

// HasOldNeighbor reports whether a neighbor runs a release before 0.6.0.
func (m *Mesh) HasOldNeighbor() bool {
	return slices.ContainsFunc(m.noteLinks, func(l *noteLink) bool { return l.ready && l.can&canTell == 0 })
}

func (l *noteLink) window() Window {
	return Window{Retain: cmp.Or(l.retain, assumedRetain), Bytes: cmp.Or(l.retainBytes, assumedBytes), Told: l.retain > 0}
}
