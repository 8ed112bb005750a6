package bookmark

import "time"

// A gauge works out how many of our bytes have left a pipe, from looks at the number of unread
// bytes. Other processes may write to the pipe too. Their writes can hide reads, so the gauge may
// lag, but it is never ahead.
type gauge struct {
	gone   int64 // at least this many of our bytes have left the pipe
	shared bool  // the pipe has held bytes of another writer

	lowest   int64     // the fewest unread bytes since our last write
	lowestAt time.Time // when that was first seen

	written, unread int64      // at the last look
	removed         int64      // at least this many bytes of all writers have left the pipe
	writes          []writeEnd // oldest first; the pipe's capacity bounds their number
}

// A writeEnd says that our first written bytes have left the pipe once gauge.removed reaches due.
type writeEnd struct{ written, due int64 }

// look notes the pipe's unread bytes after we have written the given total. No write may be under way.
func (g *gauge) look(now time.Time, written, unread int64) {
	wrote := written - g.written
	decrease := g.unread + wrote - unread
	g.shared = g.shared || decrease < 0
	g.removed += max(0, decrease)
	g.written, g.unread = written, unread
	if wrote > 0 {
		g.writes = append(g.writes, writeEnd{written, g.removed + unread})
	}
	if wrote > 0 || unread < g.lowest {
		g.lowest, g.lowestAt = unread, now
	}
	g.glance(written, unread)
	for ; len(g.writes) > 0; g.writes = g.writes[1:] {
		first := g.writes[0]
		g.gone = max(g.gone, first.written-max(0, first.due-g.removed))
		if g.gone < first.written {
			break
		}
	}
}

// glance is like look during a write, of which an unknown part is in the pipe and not in written.
func (g *gauge) glance(written, unread int64) { g.gone = max(g.gone, written-unread) }
