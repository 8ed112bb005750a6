package sim

import (
	"slices"
	"time"
)

// Workers with a slow job, and workers whose machine is broken.

const (
	// signEvery is how often a worker gives a sign during a slow job.
	signEvery = time.Second
	// failsAfter is how long a failing attempt takes, with the pause before the next.
	failsAfter = 250 * time.Millisecond
	// A worker that leaves a failed job to others stands by as `listen` does. That time doubles from the first to the longest.
	standByFirst   = 2 * time.Second
	standByLongest = time.Minute
)

// Prolong has the worker's next job take this long. It gives signs meanwhile.
func (k *Worker) Prolong(takes time.Duration) { k.nextTakes = takes }

// Break has every job of the worker fail from now on, also after it has joined again.
func (k *Worker) Break() {
	k.broken = true
	k.tell("is broken")
}

// plod continues a slow job that began at a time.
func (k *Worker) plod(began, left time.Duration) {
	if k.hung || left <= 0 {
		k.host.w.judge.crew.judgeBlocked(k, began)
		k.finish()
		return
	}
	k.member.Alive(k.host.local())
	k.after(min(left, signEvery), func() { k.plod(began, left-signEvery) })
}

// fail ends an attempt of a broken worker. If the group has another member, the worker leaves and joins again as a standby. Otherwise
// it tries again.
func (k *Worker) fail() {
	h := k.host
	h.w.judge.crew.troubledAt = h.w.Now()
	k.member.NoteError("the job has failed")
	k.member.Alive(h.local())
	switch {
	case k.quitting:
		k.Kill()
	case k.member.Others() == 0:
		k.begin()
		h.perform()
	default:
		k.Kill()
		options := k.options
		options.StandBy = min(max(2*options.StandBy, standByFirst), standByLongest)
		if next, err := h.Hire(options, k.takes); err == nil { // Its peer may be stopping.
			next.Break()
		}
	}
}

// isQuick reports whether the worker soon finishes all that it takes.
func (k *Worker) isQuick() bool {
	return k.admitted && !k.hung && !k.broken && !k.quitting && k.takes <= 20*time.Millisecond
}

// allWorkers lists the workers at all peers that have not ended.
func (w *World) allWorkers() (all []*Worker) {
	for _, h := range w.hosts {
		if h.workplace != nil {
			all = slices.Concat(all, h.workplace.workers)
		}
	}
	return all
}
