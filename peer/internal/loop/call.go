package loop

import (
	"context"
	"time"
)

// Tell has f run on the loop soon. It reports whether the loop still runs.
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

// Ask returns the result of f on the loop. Unlike Call, it ends with its context even if the loop has f, which may then run later.
func Ask[T any](ctx context.Context, l *Loop, f func(now time.Time) T) (T, error) {
	var none T
	answer := make(chan T, 1) // with room for one that comes too late
	call := func(now time.Time) { answer <- f(now) }
	for calls := l.calls; ; calls = nil {
		select {
		case calls <- call:
		case result := <-answer:
			return result, nil
		case <-l.done:
			return none, ErrClosed
		case <-ctx.Done():
			return none, context.Cause(ctx)
		}
	}
}

// Try takes a turn for f on the caller's goroutine, if the loop is waiting. It reports whether it did.
func (l *Loop) Try(f func(now time.Time)) bool {
	if !l.turn.TryLock() {
		return false
	}
	defer l.turn.Unlock()
	if l.leaving { // only Run can end the loop
		return false
	}
	l.beginTurn()
	f(l.Now())
	l.endTurn()
	return true
}

// After has f run on the loop after a while, unless the loop has ended by then.
func (l *Loop) After(d time.Duration, f func(now time.Time)) *time.Timer {
	return time.AfterFunc(d, func() { l.Tell(f) })
}

// Wake has the loop take a turn soon. It never waits, so a turn may call it too.
func (l *Loop) Wake() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// AfterEnd lends f the loop's state. Call it only once Done is closed.
func (l *Loop) AfterEnd(f func()) {
	l.afterEnd.Lock()
	defer l.afterEnd.Unlock()
	f()
}
