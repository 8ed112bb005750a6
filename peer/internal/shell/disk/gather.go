package disk

import (
	"runtime"
	"time"
)

// This file implements group commit. Callers that have just been acknowledged often publish again immediately. If the next sync
// starts without them, the callers split into two alternating groups, and each sync serves only half of them. So the writer
// waits for those callers to return, as long as waiting is faster than a sync.

const (
	// maxGather limits the wait for callers when the disk is slow. Callers on the same machine or LAN return sooner.
	maxGather = 5 * time.Millisecond
	// maxGatherPause is the maximum number of syncs between two waits, if callers keep missing the wait.
	maxGatherPause = 1024
)

// gathering decides before which syncs the writer waits for callers. It backs off when waits time out. With the zero value, the
// writer waits before the next sync.
type gathering struct {
	pause int // how many syncs go without a wait after a timeout; doubles on timeout, halves on success
	left  int // how many more syncs go without a wait
}

// due reports whether the writer should wait for callers before this sync.
func (g *gathering) due() bool {
	if g.left > 0 {
		g.left--
		return false
	}
	return true
}

// note records the result of a wait. inTime means that the callers returned before the timeout.
func (g *gathering) note(inTime bool) {
	if inTime {
		g.pause /= 2
		return
	}
	g.pause = min(2*g.pause+1, maxGatherPause)
	g.left = g.pause
}

// round holds the statistics of one step of the saver.
type round struct {
	answered int
	callers  int // the callers that were answered, plus those that are still waiting
	took     time.Duration
}

// gather waits until as many callers are ready for the next sync as the last sync had, or until a timeout. It may reset timer.
func (w *Writer) gather(last round, timer *time.Timer) {
	if last.answered == 0 || last.callers == 1 {
		return
	}
	// Wait for less than a sync takes. A steady stream of new callers needs a whole sync to reach the same number, so it times
	// out.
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
