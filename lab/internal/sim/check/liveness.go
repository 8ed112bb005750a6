package check

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim"
)

// What act two demands, and within what time. The README promises less time, but a schedule may end with several faults at
// once, after which TCP may wait for eight seconds before it tries again.
const (
	wholeWithin   = 15 * time.Second // one part, both ends of each link, neighbors for everybody
	owedWithin    = 10 * time.Second // from then on, until everything that is owed is where it is owed
	enterWithin   = 5 * time.Second  // a newcomer has a link
	hearWithin    = 5 * time.Second  // what is said then is everywhere
	rmrWithin     = 20 * time.Second // hardly a duplicate
	quietWithin   = 60 * time.Second // announcements are rare
	settledWithin = 40 * time.Second // nobody waits for a message any more
	directWithin  = 2 * time.Second  // a neighbor hears, though the tree is silent; less than it takes to notice that

	// ringWithin, and ringEach for each peer, is added where peers open one link only: any loss leaves two parts then.
	ringWithin = 15 * time.Second
	ringEach   = time.Second

	// goneWithin is added where more was said than peers keep: a peer asks all its neighbors before it gives up.
	goneWithin = 40 * time.Second

	// lateDiskWithin is how long the manual lets a peer wait for a destroyed message, which a disk that boots late may have.
	lateDiskWithin = 30 * time.Second

	// lossyWithin is added where packets are lost: dials fail, and TCP waits ever longer.
	lossyWithin = 15 * time.Second
	lossyFrom   = 0.001

	// stillFor is how long no copy has arrived when none is under way any more: longer than TCP may wait.
	stillFor = 10 * time.Second

	// lookEvery is how often the whole mesh is looked at.
	lookEvery = 50 * time.Millisecond
)

// atRest are rules whose subject is in every schedule, so that one which leaves out their demands counts against them.
var atRest = []string{"forgotten", "lost", "newcomer", "unkept", "rmr", "loud", "uncounted", "unsettled", "direct"}

// actTwo heals everything, and demands what is promised.
func (p *play) actTwo() {
	p.heal()
	values := p.valueDemands()
	demands := []func() bool{
		p.thrifty, p.remembered, p.sendersGone, values.note, p.whole, p.readersBack, p.chatted, p.listed, p.owed, p.grown, values.agreed, p.answered, p.worked, p.newcomer, p.kept, p.frugal, p.quiet, p.whole,
		p.guestsIn, p.sendersHeard, p.counted, p.settled, p.told, p.moved, values.lasting, p.direct,
	}
	for _, rule := range atRest {
		p.w.Armed.Note(rule, false)
	}
	for _, demand := range demands {
		if !demand() || p.stopped() {
			return
		}
	}
	p.w.Check()
}

// within demands that what is wrong ends within a time.
func (p *play) within(most time.Duration, wrong func() *sim.Violation) bool {
	return p.w.Demand(most, lookEvery, p.o.Stop, wrong)
}

// fewEnough is how many peers there may be for each to know all that ever were its neighbors: the overlay's maxProven.
const fewEnough = 15

// remembered demands that of two living former neighbors one knows the address of the other: it may be the only way back.
func (p *play) remembered() bool {
	if !p.w.Armed.Note("forgotten", len(p.hosts) <= fewEnough) {
		return true
	}
	// By its address: somebody's old word may name who was there before.
	forgot := func(h, other *sim.Host) bool {
		return !slices.ContainsFunc(h.Status().Known, func(k wire.Candidate) bool { return k.Addr == other.Addr() })
	}
	for i, h := range p.hosts {
		for _, other := range p.hosts[i+1:] {
			if h.Alive() && other.Alive() && (h.Met(other.ID()) || other.Met(h.ID())) && forgot(h, other) && forgot(other, h) {
				p.w.Violate(sim.Violation{Rule: "forgotten", Host: h, What: fmt.Sprintf("%s and %s were neighbors, and neither knows the other any more", h.Name, other.Name)})
				return false
			}
		}
	}
	return true
}

func (p *play) whole() bool {
	p.w.Armed.Note("whole", true)
	begin := p.w.Now()
	if !p.within(wholeWithin+p.ring(), p.w.Unmeshed) {
		return false
	}
	p.healed = max(p.healed, p.w.Now()-begin)
	return true
}

// owed demands that all owed messages are delivered, and waits for others that are still under way.
func (p *play) owed() bool {
	p.w.Armed.Note("lost", true)
	due := p.w.Now() + owedWithin + p.ring()
	overdue := func() *sim.Violation { return p.w.Overdue(p.w.Now()) }
	if !p.within(due-p.w.Now(), overdue) || !p.outwaitsDisks(due) {
		return false
	}
	copies := uint64(0)
	if p.w.Overflown() && p.w.Armed.Note("endless", true) && !p.w.Demand(goneWithin, stillFor, p.o.Stop, func() *sim.Violation {
		was := copies
		if copies = p.w.Counts.Copies; copies == was {
			return nil
		}
		return &sim.Violation{Rule: "endless", What: "copies of messages still go round, though nobody publishes"}
	}) {
		return false
	}
	p.w.Ledger.Through()
	return true
}

// outwaitsDisks demands the messages that wait behind a destroyed one. A link that comes up meanwhile begins that wait anew, since it
// may lead to a late disk.
func (p *play) outwaitsDisks(due time.Duration) bool {
	if p.w.Until(due+lateDiskWithin-p.w.Now(), lookEvery, func() bool { return p.stopped() || p.w.Undelivered() == nil }) >= 0 {
		return !p.stopped()
	}
	return p.within(max(p.w.LastLinked()+owedWithin+lateDiskWithin-p.w.Now(), 0), p.w.Undelivered)
}

// kept demands that every peer, the newcomer too, keeps all that is kept, if logs have room for it.
func (p *play) kept() bool {
	return !p.w.Armed.Note("unkept", !p.w.Overflown()) || p.within(owedWithin+p.ring()+p.lossy(), p.w.Unkept)
}

// heard demands that what was said since everything was healed is everywhere soon.
func (p *play) heard() bool {
	most := hearWithin + p.ring() + p.lossy()
	if p.w.Overflown() {
		most += goneWithin
	}
	said := p.w.Now()
	if !p.within(most, func() *sim.Violation { return p.w.Overdue(said) }) {
		return false
	}
	// A peer may date a destroyed message just after its start. It then waits for that, and the publisher's new ones wait too.
	return p.within(said+most+lateDiskWithin-p.w.Now(), func() *sim.Violation { return p.w.UndeliveredUpTo(said) })
}

// single reports whether some peers open one link only.
func (p *play) single() bool {
	return p.s.Links == 1 || slices.ContainsFunc(p.s.Slots, func(o Slots) bool { return o.Links == 1 })
}

// lossy is how much more time there is where packets are lost.
func (p *play) lossy() time.Duration {
	if p.s.Loss > lossyFrom {
		return lossyWithin
	}
	return 0
}

// ring is how much more time there is where peers open one link only.
func (p *play) ring() time.Duration {
	if !p.single() {
		return 0
	}
	return ringWithin + time.Duration(len(p.hosts))*ringEach
}

// counted demands that whoever missed something says so.
func (p *play) counted() bool {
	if h, n := p.w.Uncounted(); h != nil {
		p.w.Violate(sim.Violation{Rule: "uncounted", Host: h, What: fmt.Sprintf("%s has missed %d messages more than it counts as lost or dropped", h.Name, n)})
		return false
	}
	return true
}

// settled demands that nobody goes on waiting for messages, unless some are gone for good.
func (p *play) settled() bool {
	return !p.w.Armed.Note("unsettled", !p.w.Overflown() && p.w.AllHeard()) || p.within(settledWithin, func() *sim.Violation {
		for _, h := range p.hosts {
			if !h.Alive() || p.siphoner(h) {
				continue
			}
			if n := h.Status().Tree.Missing; n > 0 {
				return &sim.Violation{Rule: "unsettled", Host: h, What: fmt.Sprintf("%s still waits for %d messages", h.Name, n)}
			}
		}
		return nil
	})
}

// direct pauses all peers but two neighbors, and demands that one hears the other, whether or not their link is in the tree.
// It leaves the mesh like that, so it comes last. It applies where nothing else can make a message late.
func (p *play) direct() bool {
	h := p.honest()
	if h == nil || p.s.Loss > 0 || p.w.Overflown() {
		return true
	}
	i := slices.IndexFunc(p.hosts, func(x *sim.Host) bool { return x.Alive() && !p.siphoner(x) && x.LinkedTo(h) && h.LinkedTo(x) })
	if !p.w.Armed.Note("direct", i >= 0) {
		return true
	}
	neighbor := p.hosts[i]
	for _, x := range p.hosts {
		if x.Alive() && x != h && x != neighbor {
			x.Pause()
		}
	}
	before := neighbor.Status().Tree.Delivered
	return p.say(h) && p.within(directWithin, func() *sim.Violation {
		if neighbor.Status().Tree.Delivered > before || !neighbor.LinkedTo(h) {
			return nil
		}
		return &sim.Violation{Rule: "direct", Host: neighbor, What: fmt.Sprintf("%s has not heard its neighbor %s, while the others are paused", neighbor.Name, h.Name)}
	})
}
