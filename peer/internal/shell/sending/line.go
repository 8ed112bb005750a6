package sending

import (
	"container/list"
	"time"
)

// congestedFor is how long a lane counts as congested after its queue was last held back. It spans
// the pauses of a throttled peer, in which a short queue is published without a wait.
const congestedFor = 250 * time.Millisecond

// line has the callers that wait for room in one lane, in their order of arrival. Only the first is
// woken, and it wakes the next when it leaves. Sender.mu guards a line. The zero value is empty.
//
// While the lane is congested, a new message goes to the end of the line even if there is room. So
// the callers take turns, with one message each. Otherwise the first to wake would fill the queue,
// and the others would wait for all of it. A lane that is not congested lets a new message pass the
// line, because a turn for each message costs a switch between goroutines.
type line struct {
	places    list.List // Each element is a *place.
	congested bool
}

// place is a caller's place in a line. A nil place is that of a caller that has not waited.
type place struct {
	element *list.Element
	turn    chan struct{} // turn gets a token when the caller is first, and should try again.
}

// admits reports whether the caller with the place p may add a message now.
func (l *line) admits(p *place) bool {
	return !l.congested || l.places.Len() == 0 || l.isFirst(p)
}

func (l *line) isFirst(p *place) bool { return p != nil && l.places.Front() == p.element }

// join returns p if the caller has a place, and otherwise a new one at the end.
func (l *line) join(p *place) *place {
	if p == nil {
		p = &place{turn: make(chan struct{}, 1)}
		p.element = l.places.PushBack(p)
	}
	return p
}

// leave gives up the place p, which may be nil.
func (l *line) leave(p *place) {
	if p == nil {
		return
	}
	wasFirst := l.isFirst(p)
	l.places.Remove(p.element)
	if wasFirst {
		l.wakeFirst()
	}
}

func (l *line) wakeFirst() {
	if first := l.places.Front(); first != nil {
		select {
		case first.Value.(*place).turn <- struct{}{}:
		default:
		}
	}
}
