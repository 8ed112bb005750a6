package mesh

// SetFlood changes Config.Flood while the peer runs.
func (m *Mesh) SetFlood(on bool) {
	m.cfg.Flood = on
	m.tree.SetFlood(on)
}
