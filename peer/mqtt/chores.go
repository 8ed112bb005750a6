package mqtt

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// chores lists the clients that have something to save or merge, so that the saver need not examine
// the idle ones. It is safe for concurrent use, also under any other lock.
type chores struct {
	mu      sync.Mutex
	clients map[*client]struct{}
}

// add makes the saver examine c at its next tick.
func (l *chores) add(c *client) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.clients == nil {
		l.clients = map[*client]struct{}{}
	}
	l.clients[c] = struct{}{}
}

// take returns the listed clients, and empties the list.
func (l *chores) take() []*client {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := slices.Collect(maps.Keys(l.clients))
	l.clients = nil
	return list
}

// hasChores reports whether the saver has work left for c, which must have been accepted.
func (c *client) hasChores() bool {
	s := &c.session
	willDue := c.will.record != nil && c.will.unsaved.isDue()
	return willDue || s.unmerged.isDue() || s.unsaved.isDue() || s.persistent && c.hasProgress()
}

// chore is a flag for work that the saver must do for a client. It is safe for concurrent use.
type chore struct{ due atomic.Bool }

// request sets the flag, which belongs to c.
func (f *chore) request(c *client) {
	if !f.due.Swap(true) {
		c.server.chores.add(c)
	}
}

func (f *chore) clear()      { f.due.Store(false) }
func (f *chore) isDue() bool { return f.due.Load() }
