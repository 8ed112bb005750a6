package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
)

// pausedPoll is how often a worker whose machine is paused looks whether it may go on.
const pausedPoll = 50 * time.Millisecond

// Worker is a program that is a member of a consumer group. It handles one message at a time, and confirms each. With a window of
// one it counts its attempts, as `listen --exec` does. group_judge.go judges it.
type Worker struct {
	name    string
	host    *Host
	run     uint32
	member  *group.Member
	options group.Options
	takes   time.Duration // for each job

	nextTakes time.Duration // if positive, how long its next job takes instead

	joined    time.Duration
	stoppedAt time.Duration // when its peer began to stop in good order; 0 if it has not

	jobs     []journal.Message // taken and not confirmed
	busy     bool              // with the first of them
	admitted bool
	quitting bool // it leaves after the present job
	hung     bool
	broken   bool // each of its attempts fails
	ended    bool
}

// Hire has a program join the group of World.JudgeGroup at a running peer. Each job takes it so long. Its topics are the judge's,
// and perhaps a second one, which is the same for all workers.
func (h *Host) Hire(options group.Options, takes time.Duration) (*Worker, error) {
	k := &Worker{host: h, run: h.run, options: options, takes: takes, joined: h.w.Now()}
	member, err := h.join(options, func() { k.after(0, k.look) })
	if err != nil {
		return nil, err
	}
	h.w.judge.crew.noteHired(k)
	k.name = fmt.Sprint("worker-", h.w.judge.crew.hired)
	k.member = member
	h.workplace.workers = append(h.workplace.workers, k)
	k.tell("joins")
	h.perform()
	return k, nil
}

// Workers lists those at the peer that neither leave nor hang, the oldest first.
func (h *Host) Workers() []*Worker {
	if h.workplace == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.workplace.workers), func(k *Worker) bool { return k.quitting || k.hung })
}

// KillWorkers kills all at the peer, also those that hang.
func (h *Host) KillWorkers() {
	for h.workplace != nil && len(h.workplace.workers) > 0 {
		h.workplace.workers[0].Kill()
	}
}

// after calls f later, unless the worker has ended. Its program is paused with its peer.
func (k *Worker) after(d time.Duration, f func()) {
	k.host.w.After(d, func() {
		switch {
		case k.ended:
		case k.host.paused:
			k.after(pausedPoll, f)
		default:
			f()
		}
	})
}

// look acts on the member's state.
func (k *Worker) look() {
	h := k.host
	state := k.member.State()
	if state.Admitted && !k.admitted {
		k.admitted = true
		k.tell("is admitted")
		h.w.judge.crew.noteAdmitted(k)
	}
	if state.Err != nil {
		k.tell("ends: %v", state.Err)
		h.w.judge.crew.judgeEnd(k, state.Err)
		k.end()
		return
	}
	if state.Ready && !k.busy && !k.quitting {
		k.jobs = k.member.Take(h.local(), k.jobs)
		h.w.judge.crew.noteTaken(k)
		k.begin()
		h.perform()
	}
}

// begin begins the next job, if there is one. A worker that hangs never ends it.
func (k *Worker) begin() {
	k.busy = len(k.jobs) > 0
	if !k.busy {
		return
	}
	if k.options.Window == 1 {
		k.host.w.judge.crew.judgeAttempt(k, k.member.Attempt(k.host.local()))
	}
	slow := k.nextTakes
	k.nextTakes = 0
	switch {
	case k.broken:
		k.after(failsAfter, k.finish)
	case slow > 0:
		k.tell("begins a job of %v", slow)
		k.host.w.judge.crew.troubledAt = k.host.w.Now()
		k.plod(k.host.w.Now(), slow)
	default:
		k.after(k.takes, k.finish)
	}
}

func (k *Worker) finish() {
	if k.hung {
		k.host.w.judge.crew.demandEnd(k)
		return
	}
	if k.member.Unconfirmed() == 0 { // it was put out, and has yet to learn that
		return
	}
	if k.broken {
		k.fail()
		return
	}
	k.host.w.judge.crew.noteConfirmed(k)
	k.member.Confirm(k.host.local(), 1)
	k.jobs = k.jobs[1:]
	if k.quitting {
		k.Kill()
		return
	}
	k.begin()
	k.host.perform()
	k.after(0, k.look)
}

// Quit has the worker finish its present job, and leave the group.
func (k *Worker) Quit() {
	k.quitting = true
	if !k.busy {
		k.Kill()
	}
}

// Kill ends the program, and not its peer, which notices that at once.
func (k *Worker) Kill() {
	if k.ended {
		return
	}
	k.tell("leaves")
	k.member.Leave()
	k.end()
	k.host.perform()
}

// Hang has the worker never finish its present or next job.
func (k *Worker) Hang() { k.hung = true }

// State is that of its member.
func (k *Worker) State() group.State { return k.member.State() }

func (k *Worker) end() {
	k.ended = true
	k.host.w.judge.crew.troubledAt = k.host.w.Now()
	place := k.host.workplace
	place.workers = slices.DeleteFunc(place.workers, func(other *Worker) bool { return other == k })
}

func (k *Worker) tell(format string, args ...any) {
	if w := k.host.w; len(w.watch) > 0 {
		w.observe(k.host, &Observation{Worked: k.name + " " + fmt.Sprintf(format, args...)})
	}
}
