package mesh

import "time"

// SetFlood changes Config.Flood while the peer runs.
func (m *Mesh) SetFlood(now time.Time, on bool) {
	m.cfg.Flood = on
	m.tree.SetFlood(now, on)
	if m.lane.tree != nil {
		m.lane.tree.SetFlood(now, on)
	}
}
