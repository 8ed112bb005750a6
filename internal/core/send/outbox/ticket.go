package outbox

import "slices"

// ticket is a Caller with which the event loop waits for a sync without blocking. The loop may read a ticket only while it has
// borrowed the Acks.
type ticket struct {
	acks *Acks
	done bool
	err  error
}

func (t *ticket) Answer(err error) {
	t.done = true
	t.err = err
	t.acks.news = true
}

// ticket is a variant of Wait for the event loop. Messages that are already synced succeed, even if the disk has failed since.
func (a *Acks) ticket(messages []Span) *ticket {
	t := &ticket{acks: a}
	// Message number 0 stands for a message from before the last restart, which is being saved again.
	unsynced := func(s Span) bool { return s.First == 0 || s.Last > a.synced.own || a.anyEvicted(s) }
	if t.done = len(messages) > 0 && !slices.ContainsFunc(messages, unsynced); !t.done {
		a.urge(a.Wait(messages, t))
	}
	return t
}

// TakeNews reports whether a ticket was answered since the last call. If so, the event loop must be woken.
func (a *Acks) TakeNews() bool {
	news := a.news
	a.news = false
	return news
}
