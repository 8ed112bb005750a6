package check

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// This file adds presence to schedules: programs announce names, and every peer must list the names that are currently
// announced. The checks are in package sim.

const (
	// One in holdOneIn schedules has presence.
	holdOneIn = 8
	// maxHeld limits the number of names in one step. maxHeldBytes limits the data of each name.
	maxHeld      = 100
	maxHeldBytes = 4096
	// maxHeartbeatCopies limits the holders of one step, multiplied by the size of the mesh. Every peer gets each holder's
	// heartbeats, so 200 holders among 500 peers would take several seconds of CPU time for each simulated second.
	maxHeartbeatCopies = 2000
	// listedWithin is the minimum time that the presence lists get to converge after the mesh has healed. A peer needs
	// one heartbeat to notice that its list is stale, and then one request to fetch the current list.
	listedWithin = 6 * time.Second
)

// holders adds programs that announce and release names. It uses its own random number generator.
func (m *maker) holders() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x686f6c64))
	if m.rng.IntN(holdOneIn) > 0 || m.End > time.Hour { // Days of heartbeats would take too long to simulate.
		return
	}
	for range m.number(2, 5) {
		step := Step{At: m.time(0, m.End), Verb: Hold, Peers: m.few(), Count: m.number(1, 3), Bytes: quantity.Bytes(m.number(0, 100))}
		step.Peers = step.Peers[:min(len(step.Peers), max(1, maxHeartbeatCopies/m.Peers))]
		if m.chance(10) && m.carriesLongLists() { // This list of names needs several messages.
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

// carriesLongLists reports whether the logs have at least the minimum size of a real peer's log. A smaller log cannot
// hold one part of a long list of names.
func (s *Schedule) carriesLongLists() bool {
	const leastLog = 1 << 20
	return s.RetainBytes == 0 || s.RetainBytes >= leastLog
}

func (s *Schedule) holds() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == Hold })
}

func (p *play) hold(h *sim.Host, s *Step) {
	for i := range s.Count {
		_ = h.Announce(fmt.Sprint("name/", i), text(h, s.At, i, int(s.Bytes))) // A peer that is down refuses.
	}
}

// listed checks that all presence lists are exact within sim.PresenceWithin of the last fault. The limit is extended if
// the mesh needed most of that time to heal. It then releases all names, and checks that they disappear from the lists.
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
