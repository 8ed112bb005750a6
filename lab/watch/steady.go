package watch

import (
	"slices"
	"time"

	"hearsay/lab/quantity"
)

const (
	// steadyAfter is how long nothing is broken, and how long after the first message since then, until the tree that messages
	// take has formed. What is counted from then on is steady.
	steadyAfter = 2 * time.Second
	// flightTime is how long a message may be on its way: one that was published so shortly before a fault may meet it.
	flightTime = 100 * time.Millisecond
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
	share    steadyShare      // the steady periods, and their share of the counters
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

// interrupt ends the steady state, because something is broken.
func (st *steadyState) interrupt() { st.share.interrupt() }

// disturb ends the steady state. While begins is true, no new one begins.
func (st *steadyState) disturb(begins bool) {
	st.share.interrupt()
	st.share.disturbed = begins
}

// noteDelivery notices a peer that the machine has not let run. To its neighbors that is a pause, and they graft around it.
func (st *steadyState) noteDelivery(publishedAt, at time.Time) {
	if c := &st.share; !c.since.IsZero() && publishedAt.After(c.since) && at.Sub(publishedAt) > flightTime {
		c.stalled = true
	}
}

// update sees whether the mesh is steady, after peers were asked.
func (st *steadyState) update(now time.Time) {
	c := &st.share
	// Once the mesh is whole, a link that only one end knows yet breaks nothing. A slow machine shows such links more often.
	broken := len(st.topology.components()) > 1 || c.since.IsZero() && st.topology.flaw() != ""
	if c.disturbed || broken || !st.topology.network().Whole() || slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.Paused }) {
		c.interrupt()
		return
	}
	switch {
	case c.since.IsZero():
		c.since = now
	case !c.active && !slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.running() && p.status.at.Sub(c.since) < steadyAfter }):
		// All have been asked by now, so that nothing from before counts.
		if len(c.periods) == maxPeriods {
			c.periods = slices.Delete(c.periods, 0, 1)
		}
		c.active, c.atStart, c.periods = true, st.counters, append(c.periods, period{now, now})
		fallthrough
	case c.active:
		c.periods[len(c.periods)-1].until, c.atEnd = now, st.counters
	}
}

// notePublication notes that a message was published: the first forms the tree.
func (st *steadyState) notePublication(at time.Time) {
	if c := &st.share; !c.treeBegun && !c.since.IsZero() {
		c.interrupt()
		c.since, c.treeBegun = at, true
	}
}

// covers reports whether a message was published, and had the time to arrive, in a steady period.
func (st *steadyState) covers(msg *message) bool {
	return slices.ContainsFunc(st.share.periods, func(s period) bool {
		return !msg.publishedAt.Before(s.from) && msg.publishedAt.Before(s.until.Add(-flightTime))
	})
}

// addFigures fills in the rates of duplicates and of announcements.
func (st *steadyState) addFigures(f *Figures) {
	rmr, announced := st.share.rates()
	f.RMR = quantity.Round3(rmr)
	f.Announce = quantity.Round3(announced)
}

// steadyShare adds up what peers count while nothing is broken.
type steadyShare struct {
	since     time.Time // since when nothing is broken, or the first message after that; zero while something is broken
	treeBegun bool      // since is the time of that first message, which forms the tree
	active    bool      // the mesh is steady now
	disturbed bool      // something is being done to the peers, of which events tell only once it has taken effect
	periods   []period  // the newest steady periods; the last grows while active is true
	atStart   Counters  // the counters when the last period began
	atEnd     Counters  // the counters when peers were last asked in that period
	stalled   bool      // a message of the last period took longer than flightTime

	total     Counters      // what was counted in all periods that have ended
	unstalled Counters      // what was counted in those that ended without a stall
	lasted    time.Duration // the length of all periods that have ended
}

func (c *steadyShare) interrupt() {
	if c.active {
		s := c.periods[len(c.periods)-1]
		c.total, c.lasted = c.total.plus(c.atEnd.minus(c.atStart)), c.lasted+s.until.Sub(s.from)
		if !c.stalled {
			c.unstalled = c.unstalled.plus(c.atEnd.minus(c.atStart))
		}
	}
	c.since, c.active, c.treeBegun, c.stalled = time.Time{}, false, false, false
}

// rates are the duplicates for each delivery, and the announcements in a second, while the mesh was steady; negative if unknown.
// The duplicates of periods with a stall count only if there are no other periods, so that slow peers are judged too.
func (c *steadyShare) rates() (rmr, announced float64) {
	all := *c
	all.interrupt()
	counted := all.unstalled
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
