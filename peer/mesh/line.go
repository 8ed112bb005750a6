package mesh

import (
	"time"

	"hearsay/peer/internal/gauge"
	"hearsay/peer/wire"
)

// A peer measures what its links bring (package gauge), and tells its neighbors the verdict. The broadcast sends without a window
// to a line that is wide, and the overlay blames a backlog only on a line that is narrow.

const (
	// canGauge is a part of the count of a wire.NoteCan: the sender measures its line, and understands the note "line".
	canGauge = canHold << 1
	// noteLine has a gauge.Verdict as its Count. On a new link the verdict is gauge.Unknown.
	noteLine wire.NoteKind = "line"
)

// Measure takes a read of conn that began and ended within frames. It brought so many bytes, and waited so long for them.
func (m *Mesh) Measure(now time.Time, conn wire.Conn, bytes int, waited time.Duration) {
	if m.noteLink(conn) == nil {
		return
	}
	changed := m.gauge.Add(now, bytes, waited)
	if m.gauge.Verdict == gauge.Narrow {
		m.overlay.Narrow(m.gauge.At)
	}
	if !changed {
		return
	}
	for _, l := range m.noteLinks {
		m.tellLine(l)
		m.describe(l)
	}
}

// Line is what this peer has measured of its line.
func (m *Mesh) Line() gauge.Reading { return m.gauge.Reading }

// tellLine tells a neighbor our verdict, if there is one.
func (m *Mesh) tellLine(l *noteLink) {
	if m.gauge.Verdict != gauge.Unknown && m.shares(l, canGauge) {
		m.sendNotes(l.conn, []wire.Note{{Kind: noteLine, Count: uint64(m.gauge.Verdict)}})
	}
}

// takeLine reports whether a note is a neighbor's verdict.
func (m *Mesh) takeLine(l *noteLink, note wire.Note) bool {
	if note.Kind != noteLine {
		return false
	}
	l.line = gauge.Verdict(min(note.Count, uint64(gauge.Narrow)))
	m.overlay.NeighborIsNarrow(l.conn, l.line == gauge.Narrow)
	m.describe(l)
	return true
}
