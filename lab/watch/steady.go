package watch

import (
	"slices"
	"time"

	"hearsay/lab/quantity"
)

const (
	// calmAfter is how long nothing is broken, and how long after the first message since then, until the tree that messages
	// take has formed. What is counted from then on is steady.
	calmAfter = 2 * time.Second
	// flight is how long a message may be on its way: one that was said so shortly before a fault may meet it.
	flight = 100 * time.Millisecond
)

// Counters are what peers count themselves, as far as figures are made of it.
type Counters struct{ Delivered, Duplicates, Announced uint64 }

func (c Counters) plus(d Counters) Counters {
	return Counters{c.Delivered + d.Delivered, c.Duplicates + d.Duplicates, c.Announced + d.Announced}
}

func (c Counters) minus(d Counters) Counters {
	return Counters{c.Delivered - d.Delivered, c.Duplicates - d.Duplicates, c.Announced - d.Announced}
}

// steadyState is the part that knows when nothing was broken, and what the peers counted in those periods. Duplicates and
// announcements are judged only then, since a repair rightly makes more of both.
type steadyState struct {
	roster   *roster
	topology *topology

	counters Counters         // the sum of what all runs reported last, also those that have ended
	byPeer   map[int]Counters // what the present run of each peer reported last
	calm     calm             // the steady periods, and their share of the counters
}

func newSteadyState(ros *roster, topo *topology) *steadyState {
	return &steadyState{roster: ros, topology: topo, byPeer: map[int]Counters{}}
}

// started notes that a peer counts from zero again.
func (st *steadyState) started(p *place) { delete(st.byPeer, p.Number) }

// count takes the counters of a peer's present run.
func (st *steadyState) count(p *place, reported Counters) {
	st.counters = st.counters.plus(reported.minus(st.byPeer[p.Number]))
	st.byPeer[p.Number] = reported
}

func (st *steadyState) totals() Counters { return st.counters }

// end ends the steady state, because something is broken.
func (st *steadyState) end() { st.calm.end() }

// disturb ends the steady state. While begins is true, no new one begins.
func (st *steadyState) disturb(begins bool) {
	st.calm.end()
	st.calm.held = begins
}

// noteDelivery notices a peer that the machine has not let run. To its neighbors that is a pause, and they graft around it.
func (st *steadyState) noteDelivery(said, at time.Time) {
	if c := &st.calm; !c.since.IsZero() && said.After(c.since) && at.Sub(said) > flight {
		c.stalled = true
	}
}

// lookCalm sees whether it is calm, after peers were asked.
func (st *steadyState) lookCalm(now time.Time) {
	c := &st.calm
	// Once the mesh is whole, a link that only one end knows yet breaks nothing. A slow machine shows such links more often.
	broken := len(st.topology.components()) > 1 || c.since.IsZero() && st.topology.meshed() != ""
	if c.held || broken || !st.topology.network().Whole() || slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.Paused }) {
		c.end()
		return
	}
	switch {
	case c.since.IsZero():
		c.since = now
	case !c.open && !slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.running() && p.said.at.Sub(c.since) < calmAfter }):
		// All have been asked by now, so that nothing from before counts.
		if len(c.spells) == maxSpells {
			c.spells = slices.Delete(c.spells, 0, 1)
		}
		c.open, c.base, c.spells = true, st.counters, append(c.spells, spell{now, now})
		fallthrough
	case c.open:
		c.spells[len(c.spells)-1].until, c.last = now, st.counters
	}
}

// firstSaid notes that a message was said: the first forms the tree.
func (st *steadyState) firstSaid(at time.Time) {
	if c := &st.calm; !c.spoken && !c.since.IsZero() {
		c.end()
		c.since, c.spoken = at, true
	}
}

func (st *steadyState) covers(msg *message) bool {
	return slices.ContainsFunc(st.calm.spells, func(s spell) bool { return !msg.said.Before(s.from) && msg.said.Before(s.until.Add(-flight)) })
}

// addFigures fills in the rates of duplicates and of announcements.
func (st *steadyState) addFigures(f *Figures) {
	rmr, announced := st.calm.rates()
	f.RMR = quantity.Round3(rmr)
	f.Announce = quantity.Round3(announced)
}

// calm adds up what peers count while nothing is broken.
type calm struct {
	since  time.Time // nothing is broken since then, nor has a first message formed the tree; zero if something is
	spoken bool      // since then
	open   bool      // it is calm
	held   bool      // something is being done to the peers, of which events tell only once it has taken effect
	spells []spell   // in which it was; the last may be open
	base   Counters  // when the last one began,
	last   Counters  // and when peers were asked last

	total  Counters // of all spells that have ended
	lasted time.Duration

	stalled bool     // a message of the last spell took longer than flight
	prompt  Counters // of the spells that have ended without that
}

func (c *calm) end() {
	if c.open {
		s := c.spells[len(c.spells)-1]
		c.total, c.lasted = c.total.plus(c.last.minus(c.base)), c.lasted+s.until.Sub(s.from)
		if !c.stalled {
			c.prompt = c.prompt.plus(c.last.minus(c.base))
		}
	}
	c.since, c.open, c.spoken, c.stalled = time.Time{}, false, false, false
}

// rates are the duplicates for each delivery, and the announcements in a second, while it was calm; negative if unknown.
// The duplicates of spells with a stall count only if there are no other spells, so that slow peers are judged too.
func (c *calm) rates() (rmr, announced float64) {
	all := *c
	all.end()
	counted := all.prompt
	if counted.Delivered == 0 {
		counted = all.total
	}
	rmr, announced = -1, -1
	if counted.Delivered > 0 {
		rmr = float64(counted.Duplicates) / float64(counted.Delivered)
	}
	if all.lasted > 0 {
		announced = float64(all.total.Announced) / all.lasted.Seconds()
	}
	return rmr, announced
}
