package check

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// agedScale makes the table of origins hold 64 publishers, or 156 with a data folder. A position begins to cite bundles at 63
	// publishers, so the same senders bring it close to that too.
	agedScale = 64
	// agedPercent is the share of the schedules with readers or workers that begin at an old site.
	agedPercent = 3
	// agedEvery is the interval between the senders that fill the tables. agedAfter is how long the peers have to meet before.
	agedEvery = 20 * time.Millisecond
	agedAfter = 2 * time.Second
)

// aged makes some schedules begin at an old site. Short-lived senders first fill the peers' tables and a reader's position almost
// to their limits. A few more senders run during the faults. It uses its own random number generator.
func (m *maker) aged() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x61676564))
	hasReaders := slices.ContainsFunc(m.Steps, func(s Step) bool { return s.Reader > 0 })
	if !m.chance(agedPercent) || !hasReaders && !m.hasWorkers() || m.Peers > fewEnough || m.Limits > 0 || m.Bandwidth > 0 {
		return
	}
	m.sort()
	first := slices.IndexFunc(m.Steps, func(s Step) bool { return s.Verb == Start && !slices.Contains(m.Siphoners, s.Peers[0]) })
	if first < 0 {
		return
	}
	peer := m.Steps[first].Peers[:1]
	at := m.Steps[first].At + agedAfter
	count := m.number(40, 60)
	if slices.Contains(m.Data, peer[0]) && len(m.Data) == m.Peers {
		count = m.number(120, 150)
	}
	m.Scale = agedScale
	m.postpone(at, time.Duration(count)*agedEvery)
	if i := slices.IndexFunc(m.Steps, func(s Step) bool { return s.Verb == Read }); i >= 0 && m.Steps[i].At > at {
		m.add(Step{At: at, Verb: Read, Peers: peer, Reader: m.Steps[i].Reader})
	}
	m.add(Step{At: at, Verb: Once, Peers: peer, Count: count, Every: agedEvery, For: 3 * time.Second})
	m.add(Step{At: m.time(min(at, m.End), m.End), Verb: Once, Peers: m.speaker(), Count: m.number(5, 25), Every: 100 * time.Millisecond, For: 3 * time.Second})
}

// postpone delays the end, and all steps after a time.
func (m *maker) postpone(after, by time.Duration) {
	for i := range m.Steps {
		if m.Steps[i].At > after {
			m.Steps[i].At += by
		}
	}
	m.End += by
}
