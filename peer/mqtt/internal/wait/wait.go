// Package wait has waits that end with a context.
package wait

import (
	"context"
	"time"

	"hearsay/internal/tick"
)

// Tick is how often the server checks files, sessions, losses and wills, and a bridge its state.
const Tick = time.Second

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// ForTick waits for the next Tick, which all parts of the process share. It returns false if ctx ends first.
func ForTick(ctx context.Context) bool { return Sleep(ctx, tick.Next(Tick)) }

// Acquire takes a slot in a channel that is used as a lock or semaphore. Unlike a mutex, it stops waiting when ctx ends. That matters
// because the holder may block for a long time.
func Acquire(ctx context.Context, lock chan struct{}) error {
	select {
	case lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// TryAcquire is like Acquire, but returns false instead of waiting.
func TryAcquire(lock chan struct{}) bool {
	select {
	case lock <- struct{}{}:
		return true
	default:
		return false
	}
}
