package check

import (
	"math/rand/v2"
	"slices"
	"time"
)

// This file adds batch senders to schedules (the randomly generated fault scenarios). A batch sender publishes several
// messages, and then waits until all of them are replicated. The checks are in package sim.

const (
	// batchPercent is the chance, in percent, that a schedule with disks gets batch senders. disklessBatchPercent is
	// the same chance for a schedule without disks.
	batchPercent         = 50
	disklessBatchPercent = 2
	// rareSyncPercent is the percentage of schedules with disks and batches that set sync-every.
	rareSyncPercent = 50
)

// batches adds batch senders to some schedules. It has its own random number generator, so its draws do not change the
// other steps that a seed generates.
func (m *maker) batches() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x62617463686573))
	percent := disklessBatchPercent
	if len(m.Data) > 0 {
		percent = batchPercent
	}
	// A batch may save a retained value to disk and crash before publishing it. The checker of values cannot handle
	// that.
	if !m.chance(percent) || m.keepsValues() {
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

// batchBefore adds a batch sender just before the given fault, so that the fault may interrupt it. Before a power cut,
// the sender's peer is sometimes partitioned too. The peer can then replicate the messages only after its restart.
func (m *maker) batchBefore(fault *Step) {
	s := m.batch(0, []int{one(m, fault.Peers...)})
	lead := one(m, time.Millisecond, 20*time.Millisecond, 300*time.Millisecond)
	s.At = max(0, fault.At-time.Duration(s.Count)*s.Every-lead)
	if fault.Verb == Blackout && m.chance(50) { // The blackout also ends this cut.
		m.add(Step{At: s.At, Verb: Cut, Peers: s.Peers, Both: true})
	}
	m.add(s)
}
