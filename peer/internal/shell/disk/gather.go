package disk

import (
	"runtime"
	"time"
)

// This file implements group commit: one disk sync acknowledges many publishers.
//
// A publisher that has just been acknowledged often publishes again immediately. If the next sync
// starts before it does, the publishers split into two alternating groups, and each sync serves
// only half of them. So before a sync, the writer briefly waits for the publishers of the previous
// one. It always waits for less time than a sync takes.

const (
	// maxGather is the longest that the writer delays a sync so that more publishers can share it.
	// It matters only on a slow disk. A publisher on the same machine or LAN sends its next message
	// sooner than this.
	maxGather = 5 * time.Millisecond
	// maxGatherPause limits the backoff of group commit. If delaying a sync keeps timing out, the
	// writer still tries it again after this many syncs.
	maxGatherPause = 1024
)

// gathering decides whether the writer delays a sync so that more publishers can share it (group
// commit). If the publishers do not arrive in time, it backs off exponentially. With the zero
// value, the next sync is delayed.
type gathering struct {
	pause int // how many syncs go without a wait after a timeout; doubles on timeout, halves on success
	left  int // how many more syncs go without a wait
}

// due reports whether the writer should delay this sync so that more publishers can share it.
func (g *gathering) due() bool {
	if g.left > 0 {
		g.left--
		return false
	}
	return true
}

// note updates the backoff after the writer has delayed a sync. inTime means that the expected
// publishers arrived before the timeout.
func (g *gathering) note(inTime bool) {
	if inTime {
		g.pause /= 2
		return
	}
	g.pause = min(2*g.pause+1, maxGatherPause)
	g.left = g.pause
}

// round holds the statistics of one write and sync, from which gather decides how long to delay the
// next sync.
type round struct {
	answered int
	callers  int // the callers that were answered, plus those that are still waiting
	took     time.Duration
}

// gather delays the next sync until as many publishers are waiting for it as the last sync had, or
// until a timeout. It may reset timer.
func (w *Writer) gather(last round, timer *time.Timer) {
	if last.answered == 0 || last.callers == 1 {
		return
	}
	// Wait for only three quarters of a sync's duration. Waiting pays off if the same publishers
	// come straight back. Independent publishers that arrive at a steady rate need a whole sync's
	// duration to reach the same number, so the wait times out and the writer backs off.
	limit := min(last.took*3/4, maxGather)
	if limit <= 0 || !w.gathering.due() {
		runtime.Gosched() // callers that run now can still share the next sync
		return
	}
	defer w.signal() // the loop below may consume a wake-up that was meant for Run
	began := w.now()
	timer.Reset(limit)
	for !w.gathered(last.callers) {
		select {
		case <-w.wake:
		case <-timer.C:
			w.gathering.note(false)
			return
		}
	}
	w.gathering.note(w.now().Sub(began) <= limit) // check the time, because a timer may fire a millisecond late
}

func (w *Writer) gathered(callers int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acks.Gathered(callers)
}
