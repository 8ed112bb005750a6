package plumtree

// SetFlood changes Config.Flood while the peer runs. The tree is kept up during flooding, so it is there when flooding ends.
func (t *Tree) SetFlood(on bool) {
	for _, l := range t.links {
		if on && !t.pushes(l) {
			// The cursor of a lazy link is stale: it would count as lag, and hold up publishers.
			l.at = t.log.End()
			l.rewind = true
		}
	}
	t.cfg.Flood = on
}
