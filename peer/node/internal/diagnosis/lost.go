package diagnosis

import "hearsay/internal/core/plumtree"

const lostWarning = "this peer has missed messages that no reachable peer keeps any more: " +
	"it was out of reach for longer than --retain or --retain-bytes allows, or all peers that had them died"

// LogLosses logs the messages that this peer has missed permanently, even if it has no reader.
func (m *Monitor) LogLosses(events []plumtree.Event) {
	var missed uint64
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Lost {
			missed += e.Seq - e.From + 1
		}
	}
	if missed > 0 {
		m.shell.Warn(lostWarning, "missed", missed)
	}
}
