package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// This file generates schedules with disks. They have power cuts, disk damage, and clocks that jump while the power is
// off.

const (
	// diskPercent is the percentage of schedules that have disks.
	diskPercent = 20
	day         = 24 * time.Hour
	year        = 365 * day
)

// disks gives a disk to all or some peers, and adds power cuts. It uses its own random number generator, so it does not
// change the schedules without disks.
func (m *maker) disks() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x6469736b73))
	crowd := slices.ContainsFunc(m.Steps, func(s Step) bool { return s.Verb == Once && s.Count > 100 })
	if !m.chance(diskPercent) || m.orphans || crowd {
		return
	}
	m.Data = m.some(m.Peers)
	if m.chance(35) {
		m.Data = m.some(m.number(1, m.Peers-1))
	}
	if len(m.Data) < m.Peers && m.chance(50) { // As with the defaults, peers without a disk retain much less.
		m.DataRetain = 7 * day
		m.Retain = one(m, m.Retain, 10*time.Second)
	} else if m.chance(85) {
		m.Retain = one(m, 7*day, 7*day, 90*day, time.Hour)
	}
	// Remove the existing clock faults. A drifting clock would be far off after days, and powerCut adds its own clock
	// jumps.
	m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Skew || s.Verb == SetTime && s.At > 0 })
	if m.chance(50) {
		m.calmDown()
	}
	readers := m.moreReaders()
	for cuts := one(m, 1, 1, 1, 2, 3); cuts > 0; cuts-- {
		m.powerCut(readers)
	}
}

// calmDown removes packet loss, bandwidth limits and the fault steps generated so far. The power cut that follows is
// then the only fault, so the checker can reject loss notices that other faults would justify.
func (m *maker) calmDown() {
	m.Loss = 0
	m.Bandwidth = 0
	m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool {
		return !slices.Contains([]Verb{Start, Send, Read, Recall, Unread, Once, SetTime}, s.Verb)
	})
}

// moreReaders adds one or two readers to the schedule. It returns a map from each new reader's number to its peer.
func (m *maker) moreReaders() map[int][]int {
	last := 0
	for _, s := range m.Steps {
		last = max(last, s.Reader)
	}
	readers := map[int][]int{}
	for n := last + m.number(1, 2); n > last; n-- {
		readers[n] = m.speaker()
		m.add(Step{At: m.time(m.settled, max(m.settled, m.End-time.Second)), Verb: one(m, Read, Read, Read, Recall), Peers: readers[n], Reader: n})
	}
	return readers
}

// powerCut appends a power cut to the schedule's faults. Peers lose power while messages are in flight, and restart in
// random order.
func (m *maker) powerCut(readers map[int][]int) {
	dark := m.some(m.Peers)
	if m.chance(25) {
		dark = m.some(m.number(1, m.Peers))
	}
	begin := m.End
	cut := begin + m.time(time.Second, 4*time.Second)
	m.End = cut
	m.lastMessages(begin, cut)
	m.add(Step{At: cut, Verb: Blackout, Peers: dark})
	m.add(Step{At: cut, Verb: Free, Peers: m.some(m.Peers), Both: true})
	m.spoilDisks(begin, cut)
	back := cut + m.downtime(len(dark) == m.Peers)
	within := one(m, 0, 50*time.Millisecond, 2*time.Second, 8*time.Second, 8*time.Second)
	if m.chance(5) {
		within = m.time(time.Minute, 4*time.Minute)
	}
	m.End = back + within + m.time(time.Second, 4*time.Second)
	starts := map[int]time.Duration{}
	for _, p := range dark {
		starts[p] = back + m.time(0, within)
		m.add(Step{At: starts[p], Verb: Start, Peers: []int{p}})
	}
	for n := 1; n <= maxReaders && len(readers) > 0; n++ {
		if readers[n] == nil {
			continue
		}
		if m.chance(30) {
			readers[n] = m.speaker()
		}
		m.add(Step{At: max(back, starts[readers[n][0]]) + one(m, 0, 0, time.Second), Verb: Read, Peers: readers[n], Reader: n})
	}
	m.add(Step{At: m.time(back, m.End), Verb: Send, Peers: m.speaker(), Count: m.number(1, 5), Every: 100 * time.Millisecond, Bytes: m.size()})
}

// lastMessages makes peers publish until the power fails. Sometimes a publisher is partitioned, so that only its own
// disk has its messages.
func (m *maker) lastMessages(begin, cut time.Duration) {
	for range m.number(1, 3) {
		speaker := m.speaker()
		every := one(m, time.Millisecond, 5*time.Millisecond, 50*time.Millisecond)
		count := m.number(1, 15)
		at := max(begin, cut-time.Duration(count-1)*every-one(m, 0, 0, 20*time.Millisecond))
		if m.chance(25) {
			m.add(Step{At: at, Verb: Cut, Peers: speaker, Both: true})
		}
		step := Step{At: at, Verb: Send, Peers: speaker, Count: count, Every: every, Bytes: m.size()}
		if m.keepsValues() {
			step.Verb = Keep
			step.Topic = m.number(1, 3)
		}
		m.add(step)
	}
}

// downtime chooses how long the power stays off. The time is long only if all peers are off, because such time costs
// nothing to simulate.
func (m *maker) downtime(all bool) time.Duration {
	if all && m.chance(50) {
		return one(m, 20*time.Minute, 8*time.Hour, 3*day, 3*day, 25*day)
	}
	return m.soon(10*time.Millisecond, 5*time.Second)
}

// spoilDisks sometimes fills disks before a power cut. Sometimes it damages disks, or sets wall clocks, while the power
// is off.
func (m *maker) spoilDisks(begin, cut time.Duration) {
	if m.chance(10) {
		peers := m.few()
		at := m.time(begin/2, cut)
		m.add(Step{At: at, Verb: Fill, Peers: peers, Bytes: one[quantity.Bytes](m, 0, 100, 2<<10)})
		m.add(Step{At: m.late(at, 10*time.Millisecond, 5*time.Second), Verb: Unfill, Peers: peers})
	}
	if m.chance(15) {
		m.add(Step{At: cut, Verb: Flip, Peers: one(m, m.few(), m.some(m.Peers)), Count: one(m, 1, 5, 60)})
	}
	if m.chance(7) {
		m.add(Step{At: cut, Verb: Erase, Peers: m.few()})
	}
	if m.chance(20) && m.Retain >= day {
		by := one(m, 5*time.Second, time.Minute, 3*time.Hour, 3*time.Hour, 5*year) * one[time.Duration](m, -1, 1)
		m.add(Step{At: cut, Verb: SetTime, Peers: m.few(), Offset: by})
	}
}

// blackout cuts the power of some peers at one instant.
func (p *play) blackout(peers []int) {
	var hosts []*sim.Host
	for _, n := range peers {
		h := p.hosts[n-1]
		hosts = append(hosts, h)
		if h.Alive() {
			p.stake = append(p.stake, during{n, -1, p.w.Now(), p.w.Now() + after})
		}
	}
	p.w.Blackout(hosts...)
}

// spoilDisk performs a step that starts or ends a disk fault.
func (p *play) spoilDisk(s *Step, h *sim.Host) {
	if !h.HasDisk() {
		p.note(fmt.Sprintf("this step does nothing at %s, which has no disk: add it to the schedule's \"data\" line", h.Name))
	}
	switch s.Verb {
	case Flip:
		h.FlipBits(s.Count)
	case Erase:
		h.EraseSegment()
	case Fill:
		h.FillDisk(s.Bytes)
	case Unfill:
		h.FreeDisk()
	case Stall:
		h.StallDisk()
	case Unstall:
		h.UnstallDisk()
	}
}
