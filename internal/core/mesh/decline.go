package mesh

import (
	"time"

	"hearsay/internal/core/wire"
)

// noteDeclines is sent to a short-lived neighbor. Its Count is 1 if our PONGs do not acknowledge
// that neighbor's messages, and 0 if they do again.
const noteDeclines wire.NoteKind = "declines"

// DeclineSenders sets whether this peer declines to take over the messages of send-only and
// short-lived peers. At first it does not.
func (m *Mesh) DeclineSenders(now time.Time, declines bool) {
	if declines == m.declines {
		return
	}
	m.declines = declines
	for _, l := range m.noteLinks {
		if l.isShortLived() {
			m.sendDeclines(l.conn)
		}
	}
	m.overlay.DeclineSenders(now, declines)
	m.pump(now)
}

func (m *Mesh) sendDeclines(conn wire.Conn) {
	note := wire.Note{Kind: noteDeclines}
	if m.declines {
		note.Count = 1
	}
	m.sendNotes(conn, []wire.Note{note})
}

// takeDeclines handles a noteDeclines, and reports whether the note was one.
func (m *Mesh) takeDeclines(conn wire.Conn, note wire.Note) bool {
	if note.Kind != noteDeclines {
		return false
	}
	if m.cfg.ShortLived {
		m.tree.NeighborDeclines(conn, note.Count > 0)
		m.overlay.NeighborDeclines(conn, note.Count > 0)
	}
	return true
}
