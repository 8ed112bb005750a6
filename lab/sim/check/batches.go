package check

import (
	"math/rand/v2"
	"slices"
	"time"
)

// This file adds batches to schedules. A batch is a sender that waits for the copies of several messages together. The
// checks are in package sim.

const (
	// batchPercent is the percentage of schedules with disks that have batches. disklessBatchPercent is the percentage
	// of the other schedules.
	batchPercent         = 50
	disklessBatchPercent = 2
	// rareSyncPercent is the percentage of schedules with disks and batches that set sync-every.
	rareSyncPercent = 50
)

// batches adds batches to some schedules. It uses its own random number generator, so it does not change the other
// schedules.
func (m *maker) batches() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x62617463686573))
	percent := disklessBatchPercent
	if len(m.Data) > 0 {
		percent = batchPercent
	}
	if !m.chance(percent) || m.keepsValues() { // The judge of values does not know values that only a disk had.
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

// batchBefore adds a batch that the given fault may interrupt. Before a blackout, the batch's peer is sometimes
// partitioned, so that the peer's next run must obtain the copies.
func (m *maker) batchBefore(fault *Step) {
	s := m.batch(0, []int{one(m, fault.Peers...)})
	lead := one(m, time.Millisecond, 20*time.Millisecond, 300*time.Millisecond)
	s.At = max(0, fault.At-time.Duration(s.Count)*s.Every-lead)
	if fault.Verb == Blackout && m.chance(50) { // The blackout also ends this cut.
		m.add(Step{At: s.At, Verb: Cut, Peers: s.Peers, Both: true})
	}
	m.add(s)
}
