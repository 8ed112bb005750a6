package mesh

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Window is how long a peer keeps messages, and how many bytes of them.
type Window struct {
	Retain time.Duration
	Bytes  int
	Told   bool // false for a neighbor of an earlier release, which is taken to have the defaults
}

// KeepsMuchLess reports whether the far side of a link keeps less than half of what this peer does, by age or by bytes. Such a
// neighbor cannot pass on what this peer has missed in a long absence. It is false until the neighbor has said what it has.
func (m *Mesh) KeepsMuchLess(conn wire.Conn) (Window, bool) {
	i := slices.IndexFunc(m.noteLinks, func(l *noteLink) bool { return l.conn == conn && l.ready })
	if i < 0 {
		return Window{}, false
	}
	l := m.noteLinks[i]
	w := Window{Retain: cmp.Or(l.retain, assumedRetain), Bytes: cmp.Or(l.retainBytes, assumedBytes), Told: l.retain > 0}
	return w, w.Retain < m.cfg.Retain/2 || w.Bytes < m.cfg.RetainBytes/2
}
