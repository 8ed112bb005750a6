package outbox

import "slices"

// ticket is the loop as a caller that waits for a sync. The loop reads it while it has borrowed the Acks.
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

// ticket is Wait for the loop. Messages that are synced stay so, even if the disk has failed since.
func (a *Acks) ticket(messages []Span) *ticket {
	t := &ticket{acks: a}
	unsynced := func(s Span) bool { return s.First == 0 || s.Last > a.synced.own || a.anyEvicted(s) } // 0 is of an earlier run
	if t.done = len(messages) > 0 && !slices.ContainsFunc(messages, unsynced); !t.done {
		a.urge(a.Wait(messages, t))
	}
	return t
}

// TakeNews reports whether a step has ended a wait of the loop, which then needs a turn.
func (a *Acks) TakeNews() bool {
	news := a.news
	a.news = false
	return news
}
