package check

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/lab/quantity"
	"hearsay/lab/sim"
)

// Presence in schedules. Package sim has the judge.

const (
	// holdOneIn is how rare schedules with presence are.
	holdOneIn = 8
	// maxHeld and maxHeldBytes bound the names of one step, and the data of each.
	maxHeld      = 100
	maxHeldBytes = 4096
	// listedWithin is the least time that presence has once the mesh is whole: for a beat, and for the list that it makes a peer ask for.
	listedWithin = 6 * time.Second
)

// holders has programs announce and release names. It has a source of chance of its own.
func (m *maker) holders() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x686f6c64))
	if m.rng.IntN(holdOneIn) > 0 || m.End > time.Hour { // beats for days would take long to simulate
		return
	}
	if len(m.Older) == 0 && !m.keepsValues() && m.chance(40) {
		m.Older = m.some(m.number(1, m.Peers/2))
	}
	for range m.number(2, 5) {
		step := Step{At: m.time(0, m.End), Verb: Hold, Peers: m.few(), Count: m.number(1, 3), Bytes: quantity.Bytes(m.number(0, 100))}
		if m.chance(10) && m.carriesLongLists() { // a list of several messages
			step.Peers = step.Peers[:1]
			step.Count = 12
			step.Bytes = maxHeldBytes
		}
		m.add(step)
		if m.chance(50) {
			m.add(Step{At: m.time(step.At, m.End), Verb: Release, Peers: step.Peers, Count: m.number(1, 3)})
		}
	}
}

// carriesLongLists reports whether the logs are as large as the program demands. A smaller one cannot hold one part of a long list.
func (s *Schedule) carriesLongLists() bool {
	const leastLog = 1 << 20
	return s.RetainBytes == 0 || s.RetainBytes >= leastLog
}

func (s *Schedule) holds() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == Hold })
}

func (p *play) hold(h *sim.Host, s *Step) {
	for i := range s.Count {
		_ = h.Announce(fmt.Sprint("name/", i), text(h, s.At, i, int(s.Bytes))) // an older peer refuses, as does one that is down
	}
}

// listed demands exact lists within sim.PresenceWithin of the last fault, unless the mesh itself took most of that time. Then all
// names are released, and must go.
func (p *play) listed() bool {
	if !p.s.holds() {
		return true
	}
	p.w.Armed.Note("presence", true)
	p.w.WatchPresence()
	extra := p.ring() + p.lossy()
	if !p.within(max(p.s.End+sim.PresenceWithin-p.w.Now(), listedWithin)+extra, p.w.Mislisted) {
		return false
	}
	for _, h := range p.hosts {
		h.Release(math.MaxInt)
	}
	return p.within(sim.PresenceWithin+extra, p.w.Mislisted)
}
