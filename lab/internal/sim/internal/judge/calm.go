package judge

import "time"

// Network says which kinds of fault the network has.
type Network struct {
	Partitioned bool
	Spoiled     bool // Some path between two hosts is cut, slow or lossy.
	Narrowed    bool // Some host has a bandwidth limit.
}

// NoteNetwork records that a fault of the network has begun, changed or ended.
func (w *World) NoteNetwork(n Network) {
	w.network = n
	w.disks.power.split = w.disks.power.split || n.Partitioned || n.Spoiled
	w.disturb()
	w.noteFault()
}

// NoteFault records that the peer has been started, paused or resumed, or is being ended. That disturbs the mesh.
func (h *Host) NoteFault() {
	h.w.disturb()
	if h.sender == nil {
		h.w.noteFault()
	}
}

// unrest is how long after a fault something may still be wrong: silence is noticed after three seconds, and then mended.
const unrest = 6 * time.Second

// calm remembers when faults were in effect. Some promises hold only while there is none.
type calm struct {
	wrong  []stretch     // in order, apart from one another
	active bool          // the last of them has no end yet
	paused int           // processes
	slow   time.Duration // for how long in all something was wrong, up to since
	since  time.Duration // when that began; negative if nothing is
}

// stalled is how long messages may have waited on their way in all: while something was wrong, and until TCP tried again.
func (c *calm) stalled(now time.Duration) time.Duration {
	if c.since >= 0 {
		return c.slow + now - c.since
	}
	return c.slow
}

type stretch struct{ from, to time.Duration }

// disturb notes that a fault began, changed or ended.
func (w *World) disturb() {
	c, now := &w.calm, w.now
	if n := len(c.wrong); n == 0 || !c.active && c.wrong[n-1].to+unrest < now {
		c.wrong = append(c.wrong, stretch{now, now})
	} else {
		c.wrong[n-1].to = now
	}
	c.active = w.network.Partitioned || w.network.Spoiled || w.network.Narrowed || c.paused > 0
	switch wrong := c.active; {
	case wrong && c.since < 0:
		c.since = now
	case !wrong && c.since >= 0:
		c.slow, c.since = c.slow+now-c.since+w.cfg.RetransmitMax, -1
	}
}

// calmAround reports whether no fault was in effect around the time of a publication. Where packets are lost, that is never
// certain.
func (w *World) calmAround(at time.Duration) bool {
	if w.cfg.Loss > 0 || w.cfg.Bandwidth > 0 {
		return false
	}
	c := &w.calm
	for i := len(c.wrong) - 1; i >= 0; i-- {
		s := c.wrong[i]
		if s.from > at+settled {
			continue
		}
		ongoing := c.active && i == len(c.wrong)-1
		return !ongoing && s.to+unrest < at
	}
	return true
}
