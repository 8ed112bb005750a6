package check

import (
	"slices"
	"time"
)

// withoutBattery draws a schedule in which programs first start while a machine is missing, some
// time after the last commands. Their own machine is then off for a while. It has no clock battery,
// so afterward those commands seem newer than the programs' start.
func (s *site) withoutBattery() {
	s.rosters = true
	s.Data = s.some(s.Peers)
	s.DataRetain = 0
	s.Retain = 7 * day
	home := s.office[:1]
	missing := s.tills[:1]
	others := slices.DeleteFunc(s.some(s.Peers), func(p int) bool { return p == home[0] || p == missing[0] })

	s.step(Step{Verb: Start, Peers: s.some(s.Peers)})
	s.pass(2*time.Second, 4*time.Second)
	s.publish(missing)
	s.publish(others[:1])
	s.pass(2*time.Second, 4*time.Second)
	if s.chance(50) {
		s.step(Step{Verb: Partition, Groups: [][]int{slices.Concat(home, others), missing}})
	} else {
		s.step(Step{Verb: Blackout, Peers: missing})
	}
	s.publish([]int{one(s.maker, others...)})
	s.pass(8*time.Second, 20*time.Second)

	s.readers = home
	s.step(Step{Verb: Read, Peers: home, Reader: 1})
	if s.chance(50) {
		s.worker = home[0]
		s.join(s.now, s.worker)
	}
	s.pass(3*time.Second, 6*time.Second)
	s.step(Step{Verb: one(s.maker, Stop, Blackout), Peers: home})
	s.publish([]int{one(s.maker, others...)})
	off := s.time(30*time.Second, 50*time.Second)
	s.now += off
	s.step(Step{Verb: SetTime, Peers: home, Offset: -off})
	s.start(home)
	s.publish(others[:1])
	s.step(Step{Verb: Partition})
	s.start(missing)
}
