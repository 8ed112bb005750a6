package journal

import (
	"time"
)

// This file is for a gateway that amends what the readers of its peer get.

// Selects reports whether r wants the messages of a topic that is not hidden.
func (r *Reader) Selects(topic string) bool { return r.selection.selects(topic, false) }

// FollowValues has r get each value that wins from now on, even one that was set before r began. It does nothing while r has
// yet to look at earlier ones.
func (g *Log) FollowValues(r *Reader) {
	if r.selection.revision == g.table.Revision() {
		r.selection.current = true
	}
}

// Substitute puts another message in the place of m, which is a current value. Positions and losses stay as they are.
func (m *Message) Substitute(other Message) {
	other.Missed = m.Missed
	other.Gap = m.Gap
	other.early = m.early
	other.checkpoint = m.checkpoint
	*m = other
}

// Instant is a time as the table of values counts it.
func (g *Log) Instant(t time.Time) time.Duration { return g.instant(t) }
