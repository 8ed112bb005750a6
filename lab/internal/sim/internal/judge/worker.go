package judge

import (
	"slices"
	"time"

	"hearsay/internal/core/read/group"
)

// Worker is the judge's record of a program that is a member of the consumer group. group_judge.go checks its work.
type Worker struct {
	name    string
	host    *Host
	run     uint32
	member  Member
	options group.Options
	takes   time.Duration // The duration of each job.

	joined    time.Duration
	stoppedAt time.Duration // When the worker's peer began a graceful stop, or 0.

	admitted bool
	quitting bool // The worker leaves after the current job.
	hung     bool
	broken   bool // Every attempt of the worker fails.
	ended    bool
}

// NewWorker records that a worker has joined the group at the host. The worker needs the time takes for each job.
func (h *Host) NewWorker(name string, options group.Options, takes time.Duration, member Member) *Worker {
	c := h.w.crew
	k := &Worker{name: name, host: h, run: h.run, member: member, options: options, takes: takes, joined: h.w.now}
	c.workers = append(c.workers, k)
	if len(options.Topics) > 1 {
		c.addedTopic = options.Topics[1]
	}
	return k
}

func (k *Worker) crew() *crew { return k.host.w.crew }

// NoteQuitting records that the worker leaves after its current job.
func (k *Worker) NoteQuitting() { k.quitting = true }

// NoteHung records that the worker will never finish its current job, or its next job if it is idle.
func (k *Worker) NoteHung() { k.hung = true }

// NoteBroken records that every attempt of the worker fails from now on.
func (k *Worker) NoteBroken() { k.broken = true }

// NoteTrouble records that the worker has begun a slow job, or that an attempt has failed.
func (k *Worker) NoteTrouble() { k.crew().troubledAt = k.host.w.now }

// NotePeerStopping records that the worker's peer begins a graceful stop.
func (k *Worker) NotePeerStopping() { k.stoppedAt = k.host.w.now }

// NoteEnd records that the worker has ended.
func (k *Worker) NoteEnd() {
	c := k.crew()
	k.ended = true
	k.NoteTrouble()
	c.workers = slices.DeleteFunc(c.workers, func(other *Worker) bool { return other == k })
}

// isQuick reports whether the worker is a healthy member of the group and needs at most 20 ms for a job.
func (k *Worker) isQuick() bool {
	return k.admitted && !k.hung && !k.broken && !k.quitting && k.takes <= 20*time.Millisecond
}
