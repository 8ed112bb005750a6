package check

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// This file draws the episodes of an ordinary schedule that chance alone would seldom produce. They
// end with a calm that outlasts the oracle's time limits. Few peers run meanwhile, which keeps them cheap.

const (
	// calmFor exceeds the oracle's time limit on a fast network.
	calmFor = 35 * time.Second

	// bulkSize is the size of the messages of a large backlog. Few large messages cost less than many small ones.
	bulkSize = 16 << 10
)

// gather brings all machines back, lets them meet, and returns them in random order.
func (s *shop) gather() []int {
	s.restore(0)
	s.now += s.time(3*time.Second, 6*time.Second)
	return s.running()
}

// bulk sends a number of bytes at a rate with which all readers keep up.
func (s *shop) bulk(till []int, bytes int) {
	const every = 50 * time.Millisecond
	count := bytes / bulkSize
	s.add(Step{At: s.now, Verb: Send, Peers: till, Count: count, Every: every, Bytes: bulkSize})
	s.now += time.Duration(count) * every
}

func (s *shop) setValue(till []int, topic int, size quantity.Bytes) {
	s.add(Step{At: s.now, Verb: Keep, Peers: till, Topic: topic, Count: 1, Bytes: size})
}

// morning lets a till publish and change a price while other machines are away. They then catch up,
// mostly over a narrow line, and new programs start on them. The till may leave in the middle.
func (s *shop) morning() {
	s.grow(len(s.retired) + 2)
	peers := s.gather()
	till := peers[:1]
	awake := peers[:min(len(peers)-1, one(s.maker, 1, 2, 2))]
	asleep := peers[len(awake):]
	s.setValue(till, 1, 50)
	s.now += time.Second
	s.hit(asleep)
	s.now += 3 * time.Second
	if s.chance(70) {
		s.reboot(till)
		s.now += 2 * time.Second
	}
	backlog := 256 << 10
	early := asleep[:min(len(asleep), s.number(1, 2))]
	long := len(s.Keeps) == 0 && len(s.running()) == len(awake) && s.chance(30)
	if long { // The catch-up outlasts the time limit for values.
		backlog = 2 << 20
		early = asleep[:1]
	}
	s.bulk(till, backlog)
	s.setValue(till, 1, 50)
	s.now += one(s.maker, 5*time.Second, calmFor, calmFor)
	if long || s.chance(50) {
		s.end(Stop, awake[1:])
	}

	if long || s.chance(80) {
		s.add(Step{At: s.now, Verb: Narrow, Peers: awake, Bytes: 32 << 10})
	}
	s.step(Partition)
	s.bringBack(early, s.soon(time.Millisecond, time.Second))
	s.now += one(s.maker, 0, s.time(0, 2*time.Second), s.time(0, 4*time.Second))
	s.addReader(early[:1])
	replaces := long && !s.has(work)
	if replaces || s.chance(40) {
		s.addMember(early[:1])
	}
	switch {
	case replaces:
		s.replaceMember(early[:1])
	case long:
		s.now += 20 * time.Second
	case s.chance(70):
		s.now += s.time(0, 3*time.Second)
		s.hit(slices.DeleteFunc(s.running(), func(p int) bool { return slices.Contains(early, p) }))
	}
	s.trade(2 * time.Second)
	s.now += calmFor
	s.step(Widen, awake...)
}

// replaceMember starts a second member of the group at a machine, stops the first, and sends a job there.
func (s *shop) replaceMember(at []int) {
	s.now += s.time(time.Second, 4*time.Second)
	s.addMember(at)
	s.now += s.time(14*time.Second, 18*time.Second) // The members wait for the values, which share the line.
	s.step(quit, at...)
	s.add(Step{At: s.now, Verb: Send, Peers: at, Count: 1, Bytes: 50})
}

// installation starts the remaining new machines, and takes the old ones away while the new ones fetch
// values and history. A reader that needs that history moves to a new machine.
func (s *shop) installation() {
	old := s.gather()
	till := old[:1]
	if s.chance(50) {
		for topic := range 4 {
			s.setValue(till, topic+1, bulkSize)
		}
		s.now += 6 * time.Second
	}
	s.add(Step{At: s.now, Verb: Read, Peers: []int{s.machines + 1}, Reader: 1})
	s.bulk(till, 256<<10)
	s.end(Stop, old[1:])
	s.now += 2 * time.Second
	s.add(Step{At: s.now, Verb: Narrow, Peers: till, Bytes: 64 << 10})
	s.grow(s.machines + 2)
	s.trade(s.time(time.Second, 5*time.Second))
	s.end(one(s.maker, Stop, Kill, Blackout), till)
	s.step(Widen, till...)
	if s.chance(25) {
		s.now += s.time(16*time.Minute, 20*time.Minute)
	}
	s.trade(s.time(15*time.Second, calmFor))
}

// fillLog gives the machines that have started a small log, and fills it. Later machines may have
// larger ones. The rest of the schedule fits into the small log, so no reader falls behind it.
func (s *shop) fillLog() {
	small := s.some(s.Peers)[:one(s.maker, s.machines, s.machines, s.Peers)]
	s.Keeps = []Keeps{{Peers: small, Bytes: leastOrdinaryBytes, For: ordinaryRetain}}
	s.bulk(s.gather()[:1], leastOrdinaryBytes*5/4)
	s.now += 10 * time.Second
}

// retirement retires a machine as the guide says. A new machine may take its name.
func (s *shop) retirement(machine int) {
	s.grow(max(len(s.retired)+2, s.machines+s.number(0, 2)))
	if len(s.gather()) < 2 {
		return
	}
	if len(s.Keeps) > 0 {
		s.now += calmFor // A larger log first looks for what the small one has deleted.
	}
	s.add(Step{At: s.now, Verb: retire, Peers: []int{machine}, For: 4 * time.Second})
	s.now += 6 * time.Second
	if s.chance(50) {
		s.step(remove, machine)
		s.now += time.Second
	}
	if s.chance(30) {
		s.step(replace, machine)
		s.step(get, machine)
		return
	}
	s.retired = append(s.retired, machine)
}

// audit reads the history at one machine, before and after a clean restart of that machine or of all.
func (s *shop) audit() {
	peers := s.running()
	if len(peers) == 0 {
		return
	}
	s.now += 2 * time.Second
	s.step(dump, peers[0])
	s.now += 4 * time.Second
	s.reboot(one(s.maker, peers, peers[:1]))
	s.now += s.time(0, 3*time.Second)
	s.step(dump, peers[0])
	s.now += 4 * time.Second
	if len(s.Keeps) > 0 && len(peers) <= 3 {
		s.now += 2 * calmFor // A read that does not end times out.
	}
}

func (s *shop) reboot(peers []int) {
	s.end(Stop, peers)
	s.now += 2 * time.Second
	s.bringBack(peers, time.Second)
}

// grow installs machines until the given number have been installed, or all.
func (s *shop) grow(machines int) {
	for s.machines < min(machines, s.Peers) {
		s.addMachine()
	}
}
