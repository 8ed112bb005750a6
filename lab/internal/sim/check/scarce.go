package check

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// This file generates schedules in which a resource is scarce: memory, disk time, log space or bandwidth.

const (
	// scarcePercent is the percentage of eligible schedules that get a scarce resource. Each takes as long as two or
	// three other schedules.
	scarcePercent = 5
	// From seed scarceFrom on, every eligible schedule gets a scarce resource. A search can use that to run only such
	// schedules.
	scarceFrom = 1_000_000_000_000
)

// scarcity makes a resource scarce in some schedules. It uses its own random number generator, so it does not change
// the other schedules.
func (m *maker) scarcity() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x736361726365))
	drawn := m.chance(scarcePercent) || m.Seed >= scarceFrom
	if !drawn || m.RetainBytes > 0 || m.Bandwidth > 0 || m.orphans {
		return
	}
	m.RetainBytes = 16 << 20
	at := m.time(m.settled, max(m.settled, min(m.End, 10*time.Second)-time.Second))
	one(m, m.smallMemory, m.smallMemory, m.smallLogs, m.narrowLine)(at)
	m.questions(at)
}

// questions adds programs that ask peers whether they have all messages. The programs run around the time of the flood,
// or soon after a peer has started.
func (m *maker) questions(at time.Duration) {
	for topic := 1; topic <= 3; topic++ {
		m.add(Step{At: m.time(0, at), Verb: Post, Peers: m.speaker(), Topic: topic, Count: m.number(1, 6), Every: m.soon(time.Millisecond, time.Second), Bytes: 40})
	}
	starts := slices.DeleteFunc(slices.Clone(m.Steps), func(s Step) bool { return s.At < at || s.Verb != Start && s.Verb != Restart })
	for range m.number(2, 5) {
		s := Step{At: m.time(at, min(m.End, at+10*time.Second)), Verb: one(m, Replay, Replay, Await, Handover), Peers: m.speaker()}
		if len(starts) > 0 && m.chance(50) {
			start := one(m, starts...)
			s.At = start.At + one(m, 0, 20*time.Millisecond, time.Second)
			s.Peers = []int{one(m, start.Peers...)}
		}
		if s.Verb == Replay {
			s.For = one(m, 0, 3*time.Second, 8*time.Second, time.Minute)
			s.Offset = one(m, 0, 0, -time.Second, 2*time.Second)
			s.Count = one(m, 0, 0, 1, 2, maxFilters)
		}
		m.add(s)
	}
}

// flood makes a peer publish kib KiB within about a second.
func (m *maker) flood(at time.Duration, kib int) {
	size := one(m, 1, 2, 4)
	count := kib / size
	every := max(time.Second/time.Duration(count), time.Millisecond).Round(time.Millisecond)
	m.add(Step{At: at, Verb: Send, Peers: m.speaker(), Count: count, Every: every, Bytes: quantity.Bytes(size << 10)})
}

// smallMemory publishes more than fits in the peers' memory, often while disks are stalled or full.
func (m *maker) smallMemory(at time.Duration) {
	if len(m.Data) == 0 {
		m.Data = m.some(one(m, m.Peers, m.number(1, m.Peers)))
		m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Skew || s.Verb == SetTime && s.At > 0 })
	}
	kib := one(m, 64, 128)
	m.Memory = quantity.Bytes(kib << 10)
	m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Send && s.Bytes > m.Memory/8 })
	m.flood(at, kib*m.number(1, 3))
	if m.chance(15) { // Allow an outage that is longer than readers wait for a disk.
		m.End = max(m.End, at+45*time.Second)
	}
	for range m.number(0, 2) {
		peers := []int{one(m, m.Data...)}
		from := m.time(at-time.Second, min(at+3*time.Second, m.End))
		until := one(m, m.late(from, 300*time.Millisecond, 10*time.Second), min(m.End, from+40*time.Second))
		m.absence(peers, at, 50)
		if m.chance(60) {
			m.add(Step{At: from, Verb: Stall, Peers: peers})
			m.add(Step{At: until, Verb: Unstall, Peers: peers})
		} else {
			m.add(Step{At: from, Verb: Fill, Peers: peers, Bytes: one[quantity.Bytes](m, 0, 100, 8<<10)})
			m.add(Step{At: until, Verb: Unfill, Peers: peers})
		}
	}
}

// smallLogs gives some peers a log that is smaller than what is published, or a short retention time.
func (m *maker) smallLogs(at time.Duration) {
	k := Keeps{Peers: m.some(m.number(1, m.Peers/2)), Bytes: 64 << 10, For: m.retain()}
	if m.chance(30) {
		k.Bytes = m.RetainBytes
		k.For = min(k.For, m.time(5*time.Second, 20*time.Second))
	}
	m.Keeps = []Keeps{k}
	m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Send && s.Bytes > k.Bytes/8 })
	m.flood(at, one(m, 96, 192))
	m.absence(m.speaker(), at, 70)
}

// absence stops a peer during the burst of messages that begins at the given time, with a probability of percent. A
// reader resumes at that peer when it restarts. If some peers have small logs, the restarted peer can at first reach
// only those.
func (m *maker) absence(peer []int, at time.Duration, percent int) {
	if !m.chance(percent) || len(m.mortal(slices.Clone(peer))) == 0 {
		return
	}
	reader := 1
	for _, s := range m.Steps {
		reader = max(reader, s.Reader+1)
	}
	back := at + m.time(time.Second, 3*time.Second)
	m.End = max(m.End, back+4*time.Second)
	m.add(Step{At: at - 500*time.Millisecond, Verb: Read, Peers: peer, Reader: reader})
	m.add(Step{At: at, Verb: one(m, Stop, Kill), Peers: peer})
	for _, k := range m.Keeps {
		larger := slices.DeleteFunc(m.some(m.Peers), func(p int) bool { return p == peer[0] || slices.Contains(k.Peers, p) })
		if len(larger) > 0 {
			m.add(Step{At: back, Verb: Cut, Peers: peer, To: larger, Both: true})
			m.add(Step{At: m.late(back, time.Second, 10*time.Second), Verb: Free, Peers: peer, To: larger, Both: true})
		}
	}
	m.add(Step{At: back, Verb: Start, Peers: peer})
	m.add(Step{At: back, Verb: Read, Peers: peer, Reader: reader})
}

// narrowLine limits one peer's bandwidth, and publishes more than that peer can receive in several seconds.
func (m *maker) narrowLine(at time.Duration) {
	// Schedules with a Blackout keep their faults. A blackout may last days, and without that step the simulator would
	// have to run the peers for all that time.
	if m.chance(70) && !m.has(Blackout) {
		m.Loss = 0
		m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return !slices.Contains(harmless, s.Verb) })
	}
	peers := m.speaker()
	kib := one(m, 32, 64, 128)
	narrowed := one(m, 0, at)
	if m.chance(30) && len(m.mortal(slices.Clone(peers))) > 0 { // The peer restarts, and catches up over the narrow line.
		narrowed = at + 2*time.Second
		m.End = max(m.End, narrowed)
		m.add(Step{At: at, Verb: Stop, Peers: peers})
		m.add(Step{At: narrowed, Verb: Start, Peers: peers})
	}
	m.add(Step{At: narrowed, Verb: Narrow, Peers: peers, Bytes: quantity.Bytes(kib << 10)})
	m.flood(at, kib*m.number(2, 6))
	m.End = max(m.End, at+m.time(4*time.Second, 12*time.Second))
	if m.chance(40) && !m.keepsValues() {
		m.add(Step{At: at + time.Second, Verb: Order, Peers: m.speaker(), Count: 2, Every: time.Second, Copies: one(m, 2, 3)})
	}
}
