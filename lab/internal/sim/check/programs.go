package check

import (
	"math/rand/v2"
	"slices"
	"time"
)

// programs adds senders, readers, and the faults that affect them most. It uses its own random number generator, so it
// does not change the rest of a seed's schedule.
func (m *maker) programs() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x70726f6772616d73))
	if m.chance(20) {
		m.senders()
	}
	if m.holes && m.Retain == 0 {
		// A reader waits for a missing message until the message expires, or for ten minutes. That takes long to
		// simulate.
		m.Retain = one(m, 0, 30*time.Second, 30*time.Second, time.Minute, time.Hour)
	}
	if m.chance(60) {
		return
	}
	readers := m.number(1, 3)
	for reader := 1; reader <= readers; reader++ {
		m.reader(reader)
	}
	if m.chance(15) && !m.orphans {
		m.blackout(m.number(1, readers))
	}
	if m.chance(20) {
		m.wrongClocks()
	}
	if m.chance(3) && !m.orphans {
		m.slowDeath(readers + 1)
	} else if m.rng.IntN(crowdOneIn) == 0 && m.Peers <= fewEnough {
		m.crowd(readers + 1)
	}
}

// limits sets Config.Limits to between 2 and 8 in some schedules with readers. The tables in which peers and saved
// positions track losses then overflow even in a short simulation. It uses its own random number generator.
func (m *maker) limits() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x6c696d697473))
	if m.chance(20) && slices.ContainsFunc(m.Steps, func(s Step) bool { return s.Reader > 0 }) {
		m.Limits = m.number(2, 8)
	}
}

// senders adds short-lived senders that overlap in time: a few, or many at one instant. Sometimes they start before any
// peer.
func (m *maker) senders() {
	at := m.time(0, m.End)
	if m.chance(25) {
		const head = 3 * time.Second
		for i := range m.Steps {
			m.Steps[i].At += head
		}
		m.End += head
		m.settled += head
		at = m.time(0, head)
	}
	for range m.number(1, 2) {
		m.add(Step{
			At: at, Verb: one(m, Job, Once), Peers: m.some(m.number(1, 2)), Count: m.number(1, 6),
			Every: one(m, 0, time.Millisecond, 20*time.Millisecond, 500*time.Millisecond), For: one(m, 0, 3*time.Second),
		})
		at = m.late(at, time.Millisecond, time.Second)
	}
}

// reader adds a reader that starts and later resumes. The reader resumes either at its own peer after each restart of
// that peer, or at random peers.
func (m *maker) reader(number int) {
	at := m.time(0, m.End/2)
	peer := m.speaker()
	if len(m.History) > 0 && m.chance(50) {
		peer = []int{one(m, m.History...)}
	}
	m.add(Step{At: at, Verb: one(m, Read, Read, Read, Recall), Peers: peer, Reader: number})
	if m.chance(40) {
		for _, s := range m.Steps {
			if (s.Verb == Start || s.Verb == Restart) && s.At >= at && slices.Contains(s.Peers, peer[0]) {
				m.add(Step{At: s.At + one(m, 0, 0, time.Second), Verb: Read, Peers: peer, Reader: number})
			}
		}
		return
	}
	for range m.number(1, 3) {
		at = m.time(at, m.End)
		m.add(Step{At: at, Verb: Unread, Peers: peer})
		at = m.late(at, 10*time.Millisecond, m.End)
		if m.chance(60) {
			peer = m.speaker()
		}
		if m.chance(30) && !m.orphans { // `peer --resume` also starts a new peer.
			m.add(Step{At: at, Verb: Restart, Peers: peer})
		}
		m.add(Step{At: at, Verb: Read, Peers: peer, Reader: number})
	}
}

// blackout ends all peers while a reader is disconnected, and starts them again.
func (m *maker) blackout(reader int) {
	all := m.some(m.Peers)
	at := m.time(m.End/3, m.End)
	m.add(Step{At: at - m.time(0, at/2), Verb: Unread, Peers: all})
	m.add(Step{At: at, Verb: one(m, Kill, Crash, Stop), Peers: all})
	at = m.late(at, 10*time.Millisecond, 5*time.Second)
	m.add(Step{At: at, Verb: Start, Peers: all})
	m.add(Step{At: m.late(at, time.Millisecond, 3*time.Second), Verb: Read, Peers: m.speaker(), Reader: reader})
}

// slowDeath partitions a publisher and then heals the partition. The publisher announces its messages over slow links,
// and crashes before the messages have arrived.
func (m *maker) slowDeath(reader int) {
	publisher := m.mortal(m.speaker())
	if len(publisher) == 0 {
		return
	}
	if m.Retain == 0 {
		m.Retain = time.Minute // The reader is notified when the messages expire.
	}
	at := m.End
	back := at + 4*time.Second
	m.End = back + m.time(2*time.Second, 6*time.Second)
	m.add(Step{At: at, Verb: Read, Peers: m.speaker(), Reader: reader})
	m.add(Step{At: at, Verb: Cut, Peers: publisher, Both: true})
	m.add(Step{At: back, Verb: Send, Peers: publisher, Count: 20, Bytes: 2 << 10})
	m.add(Step{At: back, Verb: Free, Peers: publisher, Both: true})
	m.add(Step{At: back, Verb: Slow, Peers: publisher, Bytes: 4 << 10})
	m.add(Step{At: m.End, Verb: Crash, Peers: publisher})
}

// wrongClocks gives some peers a wrong wall clock, from the beginning or from a later time.
func (m *maker) wrongClocks() {
	for range m.number(1, 2) {
		by := one(m, 5*time.Second, time.Minute, 3*time.Hour, 3*time.Hour) * one[time.Duration](m, -1, 1)
		step := Step{At: one(m, 0, m.time(0, m.End)), Verb: SetTime, Peers: m.few(), Offset: by}
		m.Steps = slices.Insert(m.Steps, 0, step) // The step must precede a start at the same instant.
	}
}

// One in crowdOneIn schedules with readers gets over 500 short-lived senders (see crowd). The case is rare because it
// takes a hundred times as long to simulate.
const crowdOneIn = 500

// crowd adds 520 to 600 short-lived senders, which is more publishers than a reader's saved position can list. It also
// adds a reader that disconnects while they publish, and later resumes.
func (m *maker) crowd(reader int) {
	const every = 10 * time.Millisecond
	count := m.number(520, 600)
	at := m.End
	m.End += time.Duration(count)*every + time.Second
	peer := m.speaker()
	m.add(Step{At: at, Verb: Read, Peers: peer, Reader: reader})
	m.add(Step{At: at, Verb: Once, Peers: m.speaker(), Count: count, Every: every, For: 10 * time.Second})
	m.add(Step{At: m.End - m.time(time.Second, 2*time.Second), Verb: Unread, Peers: peer})
}
