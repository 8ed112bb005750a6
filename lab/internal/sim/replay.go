package sim

import (
	"fmt"
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/internal/judge"
)

// Replay describes a read of the messages between two times.
type Replay struct {
	Ago     time.Duration // The range starts this long before now. 0 selects all retained messages.
	Until   time.Duration // The range ends this long after now. A negative value is in the past.
	Filters []string      // An empty list selects all messages.
}

// replay is the state of one Replay at one run of a peer.
type replay struct {
	host  *Host
	sub   *Subscription
	ended bool
	judge *judge.Replay
}

// Replay begins a read by time, as package node does, if the peer runs. The filters must be valid.
func (h *Host) Replay(spec Replay) {
	if !h.running() || h.stopping {
		return
	}
	w := h.w
	asked := judge.Range{FromStart: spec.Ago == 0}
	asked.Since = w.Now() - time.Duration(float64(spec.Ago)/h.speed)
	asked.Until = w.Now() + time.Duration(float64(spec.Until)/h.speed)
	for _, text := range spec.Filters {
		filter, err := wire.ParseFilter(text)
		if err != nil {
			panic(err)
		}
		asked.Filters = append(asked.Filters, filter)
	}
	wall := h.local().Add(h.clockError - h.startError)
	options := readers.Options{Filters: asked.Filters, History: true, Until: wall.Add(spec.Until)}
	if !asked.FromStart {
		options.Since = wall.Add(-spec.Ago)
	}
	r := &replay{host: h, judge: h.judge.NewReplay(asked)}
	r.sub = h.subscribe(options)
	r.sub.notify = r.poll
	if r.sub.reader.EndsIn() > 0 {
		h.after(asked.Until-w.Now()+1, r.wake)
	}
	r.sub.fill()
	h.perform()
}

// wake simulates the node's timer for the end of the time range.
func (r *replay) wake() {
	if h := r.host; h.running() {
		h.mesh.Log().Advance(h.local())
		h.perform()
	}
}

// poll consumes the messages that have arrived, and reports the end of the read.
func (r *replay) poll() {
	if r.ended {
		return
	}
	got := r.sub.Take()
	for i := range got {
		if !r.judge.NoteRead(&got[i]) {
			return
		}
	}
	if !r.sub.reader.Ended(r.sub.log) {
		return
	}
	r.ended = true
	r.host.after(0, r.sub.Close) // Close later, because the turn is still iterating over the subscriptions.
	cause := r.sub.reader.Incomplete()
	r.host.tell("ends a read by time with %d messages, incomplete: %q", r.judge.Count(), cause)
	r.judge.NoteEnd(cause, r.sub.Missed()+r.sub.Gaps() > 0)
}

// tell reports to the watchers what a program at the host was told.
func (h *Host) tell(format string, args ...any) {
	if len(h.w.watch) > 0 {
		h.w.observe(h, &Observation{Told: fmt.Sprintf(format, args...)})
	}
}
