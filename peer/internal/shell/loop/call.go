package loop

import (
	"context"
	"time"
)

// Tell queues f to run on the event loop, and does not wait for it to run. It reports whether the loop is still running.
func (l *Loop) Tell(f func(now time.Time)) bool {
	select {
	case l.calls <- f:
		return true
	case <-l.done:
		return false
	}
}

// Call runs f on the loop and waits until it has run.
func (l *Loop) Call(ctx context.Context, f func(now time.Time)) error {
	ran := make(chan struct{})
	select {
	case l.calls <- func(now time.Time) { f(now); close(ran) }:
	case <-l.done:
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-ran:
		return nil
	case <-l.done: // f has run by now, or never will
	}
	select {
	case <-ran:
		return nil
	default:
		return ErrClosed
	}
}

// Ask runs f on the event loop, and returns its result. Unlike Call, Ask returns when ctx ends even if f is already queued. In
// that case f may still run later. If the queue of calls is long, f overtakes it.
func Ask[T any](ctx context.Context, l *Loop, f func(now time.Time) T) (T, error) {
	var none T
	answer := make(chan T, 1) // buffered, so that a late result does not block the loop
	ran := false              // Only the loop accesses it. A call that has overtaken the queue may be in it too.
	call := func(now time.Time) {
		if !ran {
			ran = true
			answer <- f(now)
		}
	}
	for calls, urgent := l.calls, l.urgent; ; {
		select {
		case calls <- call:
			calls = nil
		case urgent <- call:
			calls, urgent = nil, nil
		case result := <-answer:
			return result, nil
		case <-l.done:
			return none, ErrClosed
		case <-ctx.Done():
			return none, context.Cause(ctx)
		}
	}
}

// Try runs f as one iteration (turn) of the event loop, but on the caller's goroutine, which avoids
// waking the loop's goroutine. It does so only if the loop is idle, and reports whether f ran.
func (l *Loop) Try(f func(now time.Time)) bool { return l.try(f, 1) }

// TryBatched is like Try, for a caller whose next call follows at once. Up to batchCalls such calls share the end of one turn,
// which sends, saves and delivers. If no call follows, the loop ends the turn after batchWait.
func (l *Loop) TryBatched(f func(now time.Time)) bool { return l.try(f, batchCalls) }

// try ends the turn unless fewer than limit calls have run in it.
func (l *Loop) try(f func(now time.Time), limit int) bool {
	if !l.turn.TryLock() {
		return false
	}
	defer l.turn.Unlock()
	// During shutdown, every iteration must run in Run, which checks whether the loop may end.
	if l.leaving {
		return false
	}
	l.beginTurn()
	f(l.Now())
	l.batched++
	if l.batched >= limit {
		l.endTurn()
	} else if l.batched == 1 {
		l.alarm.set(batchWait)
	}
	return true
}

// After runs f on the event loop after the delay d, unless the loop has ended by then.
func (l *Loop) After(d time.Duration, f func(now time.Time)) *time.Timer {
	return time.AfterFunc(d, func() { l.Tell(f) })
}

// Wake makes the event loop run another iteration soon, even without input. It never blocks, so
// code on the event loop may call it too.
func (l *Loop) Wake() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// AfterEnd runs f with exclusive access to the loop's state. Call it only after Done is closed.
func (l *Loop) AfterEnd(f func()) {
	l.afterEnd.Lock()
	defer l.afterEnd.Unlock()
	f()
}
