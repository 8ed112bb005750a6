package mesh

import (
	"time"

	"hearsay/internal/core/member/gauge"
	"hearsay/internal/core/wire"
)

// A peer measures the incoming traffic on its links (package gauge) to decide whether its network connection, or line, is
// wide (fast) or narrow (slow). It reports this verdict to its neighbors. The broadcast layer sends to a wide line without a
// flow-control window. The overlay uses the verdict to decide which end of a congested link is the bottleneck.

// noteLine reports whether the sender's network connection is fast or slow. Its Count is a gauge.Verdict. Until the note
// arrives, the verdict is gauge.Unknown.
const noteLine wire.NoteKind = "line"

// Measure records a bandwidth sample: a read from conn that began and ended in the middle of a frame. The read returned the
// given number of bytes, after blocking for the time waited.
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
		m.sendLineVerdict(l)
		m.describe(l)
	}
}

// Line returns this peer's measurement of the speed of its network connection.
func (m *Mesh) Line() gauge.Reading { return m.gauge.Reading }

// sendLineVerdict tells a neighbor whether our network connection is fast or slow, if we have measured that.
func (m *Mesh) sendLineVerdict(l *noteLink) {
	if m.gauge.Verdict != gauge.Unknown && l.introduced {
		m.sendNotes(l.conn, []wire.Note{{Kind: noteLine, Count: uint64(m.gauge.Verdict)}})
	}
}

// takeLine handles a noteLine, in which a neighbor reports whether its network connection is fast or slow. It returns false
// for any other note.
func (m *Mesh) takeLine(l *noteLink, note wire.Note) bool {
	if note.Kind != noteLine {
		return false
	}
	l.line = gauge.Verdict(min(note.Count, uint64(gauge.Narrow)))
	m.overlay.NeighborIsNarrow(l.conn, l.line == gauge.Narrow)
	m.describe(l)
	return true
}
