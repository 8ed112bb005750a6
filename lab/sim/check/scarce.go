package check

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// Schedules in which something is scarce: memory, a disk's time, a peer's log or a line.

const (
	// scarcePercent of the schedules that can be such are. Each takes as long as two or three others.
	scarcePercent = 5
	// scarceFrom is the seed from which on all of them are, for a search of only these.
	scarceFrom = 1_000_000_000_000
)

// scarcity has a source of chance of its own, so the other schedules do not depend on it.
func (m *maker) scarcity() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x736361726365))
	drawn := m.chance(scarcePercent) || m.Seed >= scarceFrom
	if !drawn || m.RetainBytes > 0 || m.Bandwidth > 0 || len(m.Older) > 0 || m.orphans {
		return
	}
	m.RetainBytes = 16 << 20
	at := m.time(m.settled, max(m.settled, min(m.End, 10*time.Second)-time.Second))
	one(m, m.smallMemory, m.smallMemory, m.smallLogs, m.narrowLine)(at)
	m.questions(at)
}

// questions has programs ask peers whether they have everything: around the flood, and soon after a peer has started.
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

// flood has a peer publish so many KiB within about a second.
func (m *maker) flood(at time.Duration, kib int) {
	size := one(m, 1, 2, 4)
	count := kib / size
	every := max(time.Second/time.Duration(count), time.Millisecond).Round(time.Millisecond)
	m.add(Step{At: at, Verb: Send, Peers: m.speaker(), Count: count, Every: every, Bytes: quantity.Bytes(size << 10)})
}

// smallMemory has more published than memory holds, often while disks stall or are full.
func (m *maker) smallMemory(at time.Duration) {
	if len(m.Data) == 0 {
		m.Data = m.some(one(m, m.Peers, m.number(1, m.Peers)))
		m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Skew || s.Verb == SetTime && s.At > 0 })
	}
	kib := one(m, 64, 128)
	m.Memory = quantity.Bytes(kib << 10)
	m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return s.Verb == Send && s.Bytes > m.Memory/8 })
	m.flood(at, kib*m.number(1, 3))
	if m.chance(15) { // longer than readers wait for a disk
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

// smallLogs has some peers keep fewer bytes than are published, or keep them for a short time.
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

// absence has a peer miss the flood, in so many schedules of a hundred. A reader resumes there, and at first it may be cut off from
// some peers.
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

// narrowLine has more published than the line of one peer carries in several seconds.
func (m *maker) narrowLine(at time.Duration) {
	if m.chance(70) && !m.has(Blackout) { // peers would run through the days of a blackout
		m.Loss = 0
		m.Steps = slices.DeleteFunc(m.Steps, func(s Step) bool { return !slices.Contains(harmless, s.Verb) })
	}
	peers := m.speaker()
	kib := one(m, 32, 64, 128)
	narrowed := one(m, 0, at)
	if m.chance(30) && len(m.mortal(slices.Clone(peers))) > 0 { // it catches up over the line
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
