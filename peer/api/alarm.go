package api

import (
	"context"
	"sync"
	"time"
)

// alarm interrupts a stream's wait for messages when something else is due, such as a notice. It is
// safe for concurrent use. The zero value is not set.
//
// The stream calls reset and then examines what is due. A request that arrives after reset ends the
// next wait, so none is lost.
type alarm struct {
	mu    sync.Mutex
	due   time.Time   // due is the earliest request since reset. It is zero if there is none.
	timer *time.Timer // timer is nil unless the stream is waiting.
}

// ringBy makes the current or next wait end no later than at.
func (a *alarm) ringBy(at time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.due.IsZero() && !at.Before(a.due) {
		return
	}
	a.due = at
	if a.timer != nil {
		a.timer.Reset(time.Until(at))
	}
}

// wait returns a context that ends when the alarm rings, which is at latest if nothing is requested.
func (a *alarm) wait(parent context.Context, latest time.Time) (ctx context.Context, reset func()) {
	a.ringBy(latest)
	ctx, cancel := context.WithCancel(parent)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timer = time.AfterFunc(time.Until(a.due), cancel)
	return ctx, func() {
		cancel()
		a.mu.Lock()
		defer a.mu.Unlock()
		a.timer.Stop()
		a.timer = nil
		a.due = time.Time{}
	}
}
