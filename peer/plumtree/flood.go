package plumtree

import "time"

// floodAfter is how long a lazy link waits before it begins to flood: time for the far side's marks, on a slow LAN too.
const floodAfter = 100 * time.Millisecond

// SetFlood changes Config.Flood while the peer runs. The tree is kept up during flooding, so it is there when flooding ends.
// It is meant for all peers at the same time, paused ones too, and so does not let time pass.
func (t *Tree) SetFlood(now time.Time, on bool) {
	for _, l := range t.links {
		if !on || !l.ready || t.pushes(l) {
			continue
		}
		// The ends of a lazy link do not know all that the other has. Without marks they would push old messages again.
		t.tell(l, true)
		l.at = t.log.End() // where a lazy link once stood does not count as lag
		l.rewind = true
		l.rewindAt = max(l.rewindAt, t.at(now)+floodAfter)
	}
	t.cfg.Flood = on
}
