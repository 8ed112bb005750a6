package check

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Batches in schedules: senders that wait for the copies of several messages at once. Package sim has the judge.

const (
	// batchPercent of the schedules with disks have batches, and disklessBatchPercent of the others.
	batchPercent         = 50
	disklessBatchPercent = 2
	// rareSyncPercent of the schedules with disks and batches set sync-every.
	rareSyncPercent = 50
)

// batches has a source of chance of its own, so the other schedules do not depend on it.
func (m *maker) batches() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x62617463686573))
	percent := disklessBatchPercent
	if len(m.Data) > 0 {
		percent = batchPercent
	}
	if !m.chance(percent) || m.keepsValues() { // the judge of values knows none that only a disk had
		return
	}
	if len(m.Data) > 0 && m.chance(rareSyncPercent) {
		m.SyncEvery = one(m, 5*time.Second, time.Minute, time.Hour)
	}
	for _, s := range slices.Clone(m.Steps) {
		switch {
		case s.Verb == Blackout, s.Verb == Crash, s.Verb == Restart, s.Verb == Unfill:
			m.batchBefore(&s)
		case s.Verb == Send && m.chance(30):
			m.add(m.batch(s.At, m.speaker()))
		}
	}
}

func (m *maker) batch(at time.Duration, peers []int) Step {
	every := one(m, 0, 0, time.Millisecond, 10*time.Millisecond)
	return Step{At: at, Verb: Batch, Peers: peers, Count: m.number(2, 6), Every: every, Copies: one(m, 1, 2, 2, 3)}
}

// batchBefore adds a batch that a fault may interrupt. Before a blackout its peer may be cut off, so that the next run must get
// the copies.
func (m *maker) batchBefore(fault *Step) {
	s := m.batch(0, []int{one(m, fault.Peers...)})
	lead := one(m, time.Millisecond, 20*time.Millisecond, 300*time.Millisecond)
	s.At = max(0, fault.At-time.Duration(s.Count)*s.Every-lead)
	if fault.Verb == Blackout && m.chance(50) { // the links are freed at the blackout
		m.add(Step{At: s.At, Verb: Cut, Peers: s.Peers, Both: true})
	}
	m.add(s)
}
