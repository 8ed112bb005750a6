package check

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/lab/internal/sim"
)

// This file generates schedules with wrong clocks. Some machines (the tills of a shop) publish while they are
// partitioned from the others (the office), and then restart with a different wall clock.

const (
	// One in clocksOneIn schedules tests wrong clocks. So does every schedule whose seed is at least clocksFrom and
	// below workersFrom.
	clocksOneIn = 14
	clocksFrom  = 250_000_000_000

	// One in noBatteryOneIn of those schedules is that of site.withoutBattery.
	noBatteryOneIn = 5
)

// site builds a schedule that tests wrong clocks. It models a shop: the tills are peers that are partitioned from the
// office peers and restart with a wrong clock.
type site struct {
	*maker
	tills, office []int
	readers       []int // The peer of each reader, indexed by the reader's number minus one.
	worker        int   // The peer of the group's worker, or 0 if there is no group.
	now           time.Duration
}

// wrongDates sometimes replaces the schedule with one that has wrong clocks, and reports whether it did. It uses its
// own random number generator.
func (m *maker) wrongDates() bool {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x6461746573))
	drawn := m.rng.IntN(clocksOneIn) == 0 && m.Seed < workersFrom || clocksFrom <= m.Seed && m.Seed < workersFrom
	if !drawn || m.Peers < 3 {
		return false
	}
	*m.Schedule = Schedule{Config: sim.Config{Seed: m.Seed}, Found: m.Found, Peers: m.Peers, End: maxEnd}
	s := &site{maker: m}
	s.build()
	if rand.New(rand.NewPCG(m.Seed, 0x62617474657279)).IntN(noBatteryOneIn) == 0 {
		s.withoutBattery()
		m.End = s.now
		return true
	}
	by := one(m, time.Minute, time.Hour, 3*time.Hour, 2*day, 30*day, 5*year)
	if m.chance(15) {
		by = 0
	}
	errors := one(m, []time.Duration{-by, 0, 0}, []time.Duration{0, by, by}, []time.Duration{0, -by, 0}, []time.Duration{-by, -by, 0})
	s.begin(errors[0])
	for _, next := range errors[1:m.number(2, 3)] {
		s.sell()
		s.restartTills(next)
	}
	if m.chance(40) {
		s.restartOffice()
	}
	s.heal()
	m.End = s.now
	m.Steps = slices.DeleteFunc(m.Steps, func(step Step) bool { return step.At > m.End })
	m.limits()
	return true
}

// build randomly divides the peers into tills and office, and chooses which peers have disks. Every till has a disk.
func (s *site) build() {
	all := s.some(s.Peers)
	s.tills = s.some(min(one(s.maker, 1, 1, 2, 2, 3), s.Peers-2))
	s.office = slices.DeleteFunc(slices.Clone(all), func(p int) bool { return slices.Contains(s.tills, p) })
	s.Data = all
	s.Retain = 7 * day
	if s.chance(35) {
		screens := s.office[:s.number(1, len(s.office))]
		s.Data = slices.DeleteFunc(slices.Clone(all), func(p int) bool { return slices.Contains(screens, p) })
		s.DataRetain = 7 * day
		s.Retain = one(s.maker, 0, time.Minute)
	}
}

func (s *site) pass(least, most time.Duration) { s.now += s.time(least, most) }

func (s *site) step(step Step) {
	step.At = s.now
	s.add(step)
}

// begin starts all peers and programs. The tills are partitioned either from the start, or after they have connected to
// the office.
func (s *site) begin(clockError time.Duration) {
	cut := Step{Verb: Partition, Groups: [][]int{s.office, s.tills}}
	met := s.chance(50)
	s.step(Step{Verb: SetTime, Peers: s.tills, Offset: clockError})
	if !met {
		s.step(cut)
	}
	s.step(Step{Verb: Start, Peers: s.some(s.Peers)})
	s.pass(time.Second, 3*time.Second)
	s.publish(s.some(1))
	s.pass(time.Second, 4*time.Second)
	for range s.number(1, 3) {
		s.beginReader()
	}
	if s.chance(30) {
		s.worker = one(s.maker, s.office...)
		s.join(s.now, s.worker)
	}
	s.pass(3*time.Second, 6*time.Second)
	if met {
		s.step(cut)
		s.pass(one(s.maker, 0, 4*time.Second, 4*time.Second), 6*time.Second)
	}
}

// beginReader starts a reader, usually at the office.
func (s *site) beginReader() {
	peer := one(s.maker, s.office...)
	if s.chance(20) {
		peer = one(s.maker, s.tills...)
	}
	s.readers = append(s.readers, peer)
	s.step(Step{Verb: Read, Peers: []int{peer}, Reader: len(s.readers)})
}

func (s *site) publish(peer []int) {
	step := Step{Verb: one(s.maker, Post, Post, Post, Order, Once), Peers: peer, Count: s.number(1, 8)}
	step.Every = one(s.maker, 3*time.Millisecond, 200*time.Millisecond)
	switch step.Verb {
	case Post:
		step.Topic = jobTopic
		step.Bytes = 20
	case Order:
		step.Copies = 1
	case Once:
		step.For = 3 * time.Second
	}
	s.step(step)
}

// sell makes every peer in s.tills publish messages. Meanwhile readers start, disconnect and move to other peers.
func (s *site) sell() {
	for _, till := range s.tills {
		s.publish([]int{till})
	}
	if s.chance(30) {
		s.publish([]int{one(s.maker, s.office...)})
	}
	s.pass(100*time.Millisecond, 5*time.Second)
	s.stirReaders()
}

func (s *site) stirReaders() {
	for i, peer := range s.readers {
		if !s.chance(30) {
			continue
		}
		s.step(Step{Verb: Unread, Peers: []int{peer}})
		if s.chance(60) {
			s.readers[i] = one(s.maker, peer, one(s.maker, s.office...), s.some(1)[0])
			s.step(Step{Verb: Read, Peers: []int{s.readers[i]}, Reader: i + 1})
		}
	}
	if s.chance(20) {
		s.beginReader()
	}
}

// restartTills restarts the tills with the given error in their wall clocks. Sometimes the clocks are set while the
// tills still run.
func (s *site) restartTills(clockError time.Duration) {
	set := Step{Verb: SetTime, Peers: s.tills, Offset: clockError}
	if s.chance(15) {
		s.step(set)
		s.pass(time.Second, 3*time.Second)
	}
	s.step(Step{Verb: one(s.maker, Blackout, Blackout, Kill, Stop), Peers: s.tills})
	s.pass(3*time.Second, 6*time.Second)
	s.step(set)
	s.start(s.tills)
}

// restartOffice cuts the power of the office. Often the outage lasts overnight and includes the tills. A machine
// without a clock battery restarts with the time at which it stopped.
func (s *site) restartOffice() {
	s.step(Step{Verb: Blackout, Peers: s.office})
	off := s.time(time.Second, 50*time.Second)
	dark := s.office
	if s.chance(50) {
		s.step(Step{Verb: Blackout, Peers: s.tills})
		off = 12 * time.Hour
		dark = s.some(s.Peers)
	} else {
		s.publish([]int{one(s.maker, s.tills...)})
	}
	s.now += off
	if s.chance(50) {
		s.step(Step{Verb: SetTime, Peers: s.office[:one(s.maker, 1, len(s.office), len(s.office))], Offset: -off})
	}
	s.start(dark)
}

// start starts the given peers in random order, and restarts most of the programs that ran at them.
func (s *site) start(peers []int) {
	within := one(s.maker, 0, 50*time.Millisecond, 3*time.Second)
	for _, p := range peers {
		at := s.now + s.time(0, within)
		s.add(Step{At: at, Verb: Start, Peers: []int{p}})
		for i, peer := range s.readers {
			if peer == p && s.chance(70) {
				s.add(Step{At: at, Verb: Read, Peers: []int{p}, Reader: i + 1})
			}
		}
		if p == s.worker && s.chance(70) {
			s.join(at, p)
		}
	}
	s.now += within
	s.pass(0, 8*time.Second)
}

func (s *site) heal() {
	s.stirReaders()
	s.step(Step{Verb: Partition})
	s.pass(time.Second, 12*time.Second)
	s.stirReaders()
	s.pass(time.Second, 3*time.Second)
}
