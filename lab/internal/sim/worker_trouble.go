package sim

import "time"

// This file simulates consumer group workers that have a slow job, and workers on which every job fails.

const (
	// signEvery is the interval between a worker's heartbeats during a slow job.
	signEvery = time.Second
	// failsAfter is how long a failing attempt takes, including the pause before the next attempt.
	failsAfter = 250 * time.Millisecond
	// A worker whose job fails leaves the group and rejoins as a standby, as `listen` does, so that another member gets
	// the job. The standby time starts at standByFirst, and doubles after each failure up to standByLongest.
	standByFirst   = 2 * time.Second
	standByLongest = time.Minute
)

// Prolong sets the duration of the worker's next job. The worker sends heartbeats during that job, so the group does
// not evict it.
func (k *Worker) Prolong(takes time.Duration) { k.nextTakes = takes }

// Break makes every job of the worker fail from now on, even after the worker has rejoined the group.
func (k *Worker) Break() {
	k.broken = true
	k.judge.NoteBroken()
	k.tell("is broken")
}

// plod continues a slow job, and sends a heartbeat every signEvery. The job started at began, and needs the time left
// to finish.
func (k *Worker) plod(began, left time.Duration) {
	if k.hung || left <= 0 {
		k.judge.NoteSlowJob(began, k.jobs)
		k.finish()
		return
	}
	k.member.Alive(k.host.local())
	k.after(min(left, signEvery), func() { k.plod(began, left-signEvery) })
}

// fail ends a failed attempt at a job. If the group has another member, the worker leaves and rejoins as a standby, so
// that the other member gets the job. Otherwise the worker retries the job.
func (k *Worker) fail() {
	h := k.host
	k.judge.NoteTrouble()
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
		if next, err := h.Hire(options, k.takes); err == nil { // Hire fails if the worker's peer is stopping.
			next.Break()
		}
	}
}
