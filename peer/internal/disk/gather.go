package disk

import (
	"runtime"
	"time"
)

// Callers that were just answered often send again at once. If the next sync begins without them, the callers fall into two groups
// that take turns, and each sync serves half of them. So the writer waits for their return, as long as that is quicker than a sync.

const (
	// maxGather bounds that wait on a slow disk. Callers on this machine or its network return sooner.
	maxGather = 5 * time.Millisecond
	// maxGatherPause is the most syncs between two waits, when the callers do not return in time.
	maxGatherPause = 1024
)

// gathering decides before which syncs the writer waits. The zero value is before the next one.
type gathering struct {
	pause int // how many syncs follow a wait in vain; it grows with each such wait, and shrinks with each other one
	left  int // how many of those are still to come
}

// due reports whether the writer waits before this sync.
func (g *gathering) due() bool {
	if g.left > 0 {
		g.left--
		return false
	}
	return true
}

// note takes the outcome of a wait.
func (g *gathering) note(inTime bool) {
	if inTime {
		g.pause /= 2
		return
	}
	g.pause = min(2*g.pause+1, maxGatherPause)
	g.left = g.pause
}

// round is a step of the saver, as its callers saw it.
type round struct {
	answered int
	callers  int // those and the ones that still wait
	took     time.Duration
}

// gather waits until as many callers are ready for the next sync as the last one had. It may reset the timer.
func (w *Writer) gather(last round, timer *time.Timer) {
	if last.answered == 0 || last.callers == 1 {
		return
	}
	limit := min(last.took*3/4, maxGather) // a steady stream of new callers needs a whole sync to bring as many
	if limit <= 0 || !w.gathering.due() {
		runtime.Gosched() // those that run first still share the next sync
		return
	}
	defer w.signal() // for what has woken it meanwhile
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
	w.gathering.note(w.now().Sub(began) <= limit) // a timer may be a millisecond late
}

func (w *Writer) gathered(callers int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acks.Gathered(callers)
}
