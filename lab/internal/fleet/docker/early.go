package docker

import (
	"sync"

	"hearsay/internal/hook"
)

// maxEarlyEvents bounds the events that are held back. Further ones are reported as missed.
const maxEarlyEvents = 1 << 14

// earlyEvents holds back a helper's events until the start of their run has been announced, because watchers ignore the
// events of a run that they do not know. The zero value holds back nothing.
type earlyEvents struct {
	mu      sync.Mutex
	holding bool
	held    []*hook.Event
	missed  uint64
	tell    func(e *hook.Event, missed uint64)
}

// before returns a function that takes the helper's events, and passes them on to tell.
func (q *earlyEvents) before(tell func(*hook.Event, uint64)) func(*hook.Event, uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.tell = tell
	return q.take
}

func (q *earlyEvents) take(e *hook.Event, missed uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.holding {
		q.tell(e, missed)
		return
	}
	q.missed += missed
	switch {
	case e == nil:
	case len(q.held) < maxEarlyEvents:
		q.held = append(q.held, e)
	default:
		q.missed++
	}
}

func (q *earlyEvents) hold() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.holding = true
}

// release passes on the events that were held back, in order.
func (q *earlyEvents) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range q.held {
		q.tell(e, 0)
	}
	if q.missed > 0 {
		q.tell(nil, q.missed)
	}
	q.holding = false
	q.held = nil
	q.missed = 0
}
