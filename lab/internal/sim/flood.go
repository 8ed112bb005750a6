package sim

// Floods reports whether peers pass every message to every neighbor.
func (w *World) Floods() bool { return w.cfg.Flood }

// SetFlood changes Config.Flood for all peers at once, and for those that start later. Their links stay as they are.
func (w *World) SetFlood(on bool) {
	w.cfg.Flood = on
	for _, h := range w.hosts {
		if h.alive {
			h.mesh.SetFlood(h.local(), on)
			h.perform()
		}
	}
}
