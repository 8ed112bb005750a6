package group

import "hearsay/internal/core/log/journal"

// Loss is what a message has yet to tell a member.
type Loss struct {
	Missed uint64 `json:"missed,omitempty"`
	Gap    bool   `json:"gap,omitempty"`
}

func (l *Loss) add(more Loss) {
	l.Missed += more.Missed
	l.Gap = l.Gap || more.Gap
}

// show has an event tell the loss, and returns what it has told.
func (l *Loss) show(m *journal.Message) (shown Loss) {
	if m.Transient {
		return Loss{}
	}
	shown = *l
	*l = Loss{}
	m.Missed += shown.Missed
	m.Gap = m.Gap || shown.Gap
	return shown
}
