package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
)

// A host with a disk has a second folder for its values. Disk faults and a full disk affect both folders.

// restoreValues reads the value files. A peer of an earlier release has no such files.
func (st *hostStorage) restoreValues(log *journal.Saver, saved *journal.Saved) *mesh.ValueFiles {
	h := st.host
	if h.options.Older {
		return nil
	}
	if h.disk.values == nil {
		h.disk.values = &disk{rng: rand.New(rand.NewPCG(h.w.cfg.Seed, 0x76616c73<<32|uint64(h.Number))), ordered: h.disk.ordered}
	}
	files, err := mesh.OpenValueFiles(h.disk.values, log, h.local(), h.disk.values.rng, saved)
	if err != nil {
		panic(fmt.Sprintf("%s cannot open its files of values: %v", h.Name, err))
	}
	return files
}

// saveValues passes the values that are due to the value files, and schedules the next step of those files.
func (st *hostStorage) saveValues() {
	h := st.host
	s := st.saving
	if s.values == nil || s.valuesFed && s.valuesAt != 0 || h.disk.stalled {
		return
	}
	at := h.w.now + 1
	s.valuesFed = s.valuesFed || s.values.Feed(h.mesh, h.local(), false)
	switch deadline := s.values.Deadline(h.mesh); {
	case s.valuesFed:
		at += h.disk.values.rng.Int64N(int64(syncLatency))
	case deadline.IsZero():
		return
	default:
		at = max(at, h.global(deadline))
	}
	if s.valuesAt != 0 && s.valuesAt <= at {
		return
	}
	s.valuesAt = at
	h.after(time.Duration(at-h.w.now), func() {
		if s.valuesAt != at {
			return
		}
		s.valuesAt = 0
		if h.paused || h.disk.stalled {
			return // The next call of Host.perform, or the end of the disk stall, schedules this write again.
		}
		st.stepValues()
		s.valuesFed = false
		st.save()
	})
}

// stepValues writes and syncs the value files. After a failure, the step is retried at the files' deadline.
func (st *hostStorage) stepValues() (ok bool) {
	h := st.host
	h.disk.values.limited = h.disk.limited
	h.disk.values.room = 0
	return st.saving.values.Step(h.local(), h.local().Add(h.clockError-h.startError)) == nil
}

// saveAllValues saves the values of a peer that shuts down gracefully.
func (st *hostStorage) saveAllValues() {
	for more := st.saving.values != nil; more; {
		more = st.stepValues() && st.saving.values.Feed(st.host.mesh, st.host.local(), true)
	}
}

// ValueWork counts the work that values have caused so far: anti-entropy rounds, and copies of values in the log.
func (w *World) ValueWork() (work uint64) {
	for _, h := range w.hosts {
		if !h.judge.HoldsValues() {
			continue
		}
		stats := h.mesh.ValueStats()
		work += stats.Rounds + stats.Copied
	}
	return work
}
