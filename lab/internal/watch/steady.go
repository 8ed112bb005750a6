package watch

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

const (
	// steadyAfter is how long the broadcast tree takes to form. A steady period begins after this long without a fault. The
	// first message after a fault restarts the wait, because that message forms the tree.
	steadyAfter = 2 * time.Second
	// flightTime is how long a message may be in flight. A fault can affect a message that was published this shortly before
	// it.
	flightTime = 100 * time.Millisecond
)

// Counters holds those of a peer's own counters that the figures use.
type Counters struct{ Delivered, Duplicates, Announced uint64 }

func (c Counters) plus(d Counters) Counters {
	return Counters{c.Delivered + d.Delivered, c.Duplicates + d.Duplicates, c.Announced + d.Announced}
}

func (c Counters) minus(d Counters) Counters {
	return Counters{c.Delivered - d.Delivered, c.Duplicates - d.Duplicates, c.Announced - d.Announced}
}

// steadyState is the part of the Model that tracks the periods without faults, and the peers' counters in those periods.
// Duplicates and announcements are measured only in such periods, because a repair legitimately causes more of both.
type steadyState struct {
	roster   *roster
	topology *topology

	counters Counters         // the sum of the last reports of all runs, including runs that have ended
	byPeer   map[int]Counters // what the present run of each peer reported last
	share    steadyShare      // the steady periods, and their share of the counters
}

func newSteadyState(ros *roster, topo *topology) *steadyState {
	return &steadyState{roster: ros, topology: topo, byPeer: map[int]Counters{}}
}

// started records that a peer has started, so its counters begin at zero.
func (st *steadyState) started(p *place) { delete(st.byPeer, p.Number) }

// count records the counters of a peer's current run.
func (st *steadyState) count(p *place, reported Counters) {
	st.counters = st.counters.plus(reported.minus(st.byPeer[p.Number]))
	st.byPeer[p.Number] = reported
}

func (st *steadyState) totals() Counters { return st.counters }

// interrupt ends the steady period because of a fault.
func (st *steadyState) interrupt() { st.share.interrupt() }

// disturb ends the steady period. After disturb(true), no new period begins until disturb(false) is called.
func (st *steadyState) disturb(begins bool) {
	st.share.interrupt()
	st.share.disturbed = begins
}

// noteDelivery marks the current fault-free period as stalled if a delivery took longer than flightTime. That means
// that a busy host did not schedule some peer. The peer's neighbors then graft other links to bypass it, which causes
// duplicates that would distort the statistics.
func (st *steadyState) noteDelivery(publishedAt, at time.Time) {
	if c := &st.share; !c.since.IsZero() && publishedAt.After(c.since) && at.Sub(publishedAt) > flightTime {
		c.stalled = true
	}
}

// update checks whether the mesh is steady. It is called after a peer's status has arrived.
func (st *steadyState) update(now time.Time) {
	c := &st.share
	// Once the mesh is whole, a link that only one end has reported so far is not a fault. Such links are more common on a
	// slow machine.
	broken := len(st.topology.components()) > 1 || c.since.IsZero() && st.topology.flaw() != ""
	if c.disturbed || broken || !st.topology.network().Whole() || slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.Paused }) {
		c.interrupt()
		return
	}
	switch {
	case c.since.IsZero():
		c.since = now
	case !c.active && !slices.ContainsFunc(st.roster.all(), func(p *place) bool { return p.running() && p.status.at.Sub(c.since) < steadyAfter }):
		// All running peers have reported a recent status, so no counts from before the steady period are included.
		if len(c.periods) == maxPeriods {
			c.periods = slices.Delete(c.periods, 0, 1)
		}
		c.active, c.atStart, c.periods = true, st.counters, append(c.periods, period{now, now})
		fallthrough
	case c.active:
		c.periods[len(c.periods)-1].until, c.atEnd = now, st.counters
	}
}

// notePublication records that a message was published. The first message after a fault builds the broadcast tree, and
// causes extra duplicates. The fault-free period that the statistics cover therefore begins no sooner than steadyAfter
// after that message.
func (st *steadyState) notePublication(at time.Time) {
	if c := &st.share; !c.treeBegun && !c.since.IsZero() {
		c.interrupt()
		c.since, c.treeBegun = at, true
	}
}

// covers reports whether a message was published in a steady period, early enough to arrive before that period ended.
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

// steadyShare sums the peers' counters over the steady periods, in which there was no fault and the broadcast tree had
// formed.
type steadyShare struct {
	since     time.Time // when the last fault was over, or the time of the first message after that; zero during a fault
	treeBegun bool      // since is the time of the first message after the fault, which forms the tree
	active    bool      // the mesh is steady now
	disturbed bool      // an action on the peers is in progress; events report it only after it takes effect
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

// rates returns the duplicates per delivery, and the announcements per second, during the fault-free periods. A
// negative result means unknown. Periods in which a busy host delayed a delivery are left out of the duplicate rate. If
// no other period had a delivery, they are used after all, so that a slow host still gives a result.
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
