package check

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// episode adds one thing that goes wrong, with its end if it has one. Episodes may overlap as they like.
func (m *maker) episode() {
	from := m.settled
	if m.chance(15) || from >= m.End {
		from = 0
	}
	at := m.time(from, m.End)
	if m.chance(3) {
		m.lastWords(at)
		return
	}
	one(m, m.away, m.away, m.away, m.split, m.between, m.between, m.between)(at)
}

// late is a time after at, still in act one or cut off by its end.
func (m *maker) late(at, least, most time.Duration) time.Duration {
	return min(m.End, at+m.soon(least, most))
}

// mortal are those of some peers that may die. Where newcomers have nobody else to ask, the peers of the join list live,
// or half of all do and nobody starts any more.
func (m *maker) mortal(peers []int) []int {
	if m.orphans {
		return peers[:min(len(peers), m.Peers/2)]
	}
	return slices.DeleteFunc(peers, func(p int) bool { return slices.Contains(m.JoinPeers, p) })
}

// away ends, pauses or shields some peers, at one instant or one after another, for good or for a while: shorter than it
// takes to miss them, or longer than TCP waits for an answer.
func (m *maker) away(at time.Duration) {
	how := one(m, Kill, Kill, Kill, Crash, Crash, Stop, Restart, Pause, Pause, Pause, Firewall)
	back := map[Verb]Verb{Pause: Resume, Firewall: Unfirewall}[how]
	peers := m.few()
	if back == "" {
		peers = m.mortal(peers)
		if m.orphans {
			how = Kill
		} else if how != Restart && m.chance(60) {
			back = Start
		}
	}
	together, most := m.chance(50), 12*time.Second
	if m.chance(10) {
		most = 40 * time.Second
	}
	for _, p := range peers {
		m.add(Step{At: at, Verb: how, Peers: []int{p}})
		if back != "" {
			m.add(Step{At: m.late(at, time.Millisecond, most), Verb: back, Peers: []int{p}})
		}
		if !together {
			at = m.late(at, time.Millisecond, 2*time.Second)
		}
	}
}

// split cuts the network into two parts or three.
func (m *maker) split(at time.Duration) {
	groups := make([][]int, one(m, 2, 2, min(3, m.Peers)))
	for i, p := range m.rng.Perm(m.Peers) {
		k := i
		if i >= len(groups) { // none is empty
			k = m.rng.IntN(len(groups))
		}
		groups[k] = append(groups[k], p+1)
	}
	for _, g := range groups {
		slices.Sort(g)
	}
	m.add(Step{At: at, Verb: Partition, Groups: groups})
	m.add(Step{At: m.late(at, 300*time.Millisecond, 12*time.Second), Verb: Partition})
}

// between has something wrong between some peers, or between them and all others, in one direction or both. Several such
// things begin one after another, and end in another order.
func (m *maker) between(at time.Duration) {
	for range m.number(1, 4) {
		s := Step{At: at, Verb: one(m, Cut, Cut, Clog, Clog, Slow, Lag, Lose, Flap), Peers: m.few(), Both: m.chance(50)}
		if m.chance(60) {
			s.To = slices.DeleteFunc(m.few(), func(p int) bool { return slices.Contains(s.Peers, p) })
			if len(s.To) == 0 {
				continue
			}
		}
		end := Step{At: m.late(at, 300*time.Millisecond, 10*time.Second), Verb: Free, Peers: s.Peers, To: s.To, Both: s.Both}
		switch s.Verb {
		case Slow:
			s.Bytes = one[quantity.Bytes](m, 512, 4<<10, 32<<10)
		case Lag:
			mean := m.soon(5*time.Millisecond, 800*time.Millisecond)
			s.Delay = quantity.Spread{Mean: mean, By: one(m, 0, mean/2, mean).Truncate(time.Millisecond)}
		case Lose:
			s.Share = one[quantity.Share](m, 0.05, 0.2, 0.5, 0.9)
		case Flap:
			s.Every, s.For = m.soon(5*time.Millisecond, 2*time.Second), end.At-at
		}
		m.add(s)
		m.add(end)
		at = m.late(at, time.Millisecond, 500*time.Millisecond)
	}
}

// lastWords cuts off some peers while a speaker goes on, restarts the others, and then kills the speaker. So its last
// messages may survive at newcomers, while some earlier ones are gone or beyond a cut.
func (m *maker) lastWords(at time.Duration) {
	speaker := m.mortal(m.speaker())
	if len(speaker) == 0 || m.orphans {
		return
	}
	others := slices.DeleteFunc(m.mortal(m.some(m.Peers)), func(p int) bool { return p == speaker[0] })
	m.rng.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	m.holes = true
	newcomers := m.number(1, len(others)/2)
	death := at + m.time(time.Second, 2*time.Second)
	m.add(Step{At: at, Verb: Send, Peers: speaker, Count: 50, Every: 40 * time.Millisecond, Bytes: 10})
	m.add(Step{At: death, Verb: Kill, Peers: speaker})
	for i, p := range others {
		if peer := []int{p}; i < newcomers {
			m.add(Step{At: death - m.soon(time.Millisecond, 300*time.Millisecond), Verb: Restart, Peers: peer})
		} else {
			m.add(Step{At: m.time(at, death), Verb: Cut, Peers: peer, Both: true})
			m.add(Step{At: m.late(death, 300*time.Millisecond, 5*time.Second), Verb: Free, Peers: peer, Both: true})
		}
	}
}
