package group

import "hearsay/internal/core/log/journal"

// Loss describes lost messages. It is reported to a member with the next delivered event.
type Loss struct {
	Missed uint64 `json:"missed,omitempty"`
	Gap    bool   `json:"gap,omitempty"`
}

func (l *Loss) add(more Loss) {
	l.Missed += more.Missed
	l.Gap = l.Gap || more.Gap
}

// show moves the loss into m's Missed and Gap fields, and returns what it moved. It does nothing if m is transient.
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
