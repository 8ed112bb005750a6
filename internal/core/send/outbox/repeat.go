package outbox

import (
	"time"

	"hearsay/internal/core/plumtree"
)

// Repeater supplies the messages that must be published again, because this peer has used their
// sequence numbers twice. Package plumtree documents the methods.
type Repeater interface {
	NextRepeat() (plumtree.Repeat, bool)
	PublishRepeat(now time.Time, r plumtree.Repeat) error
}

// AcceptRepeats queues as many repeats as fit, even after Close. The callers of Flush then wait for
// them too. The event loop calls it, under the node's lock.
func (o *Outbox) AcceptRepeats() (some bool) {
	q := &o.lanes[Events]
	for q.hasReserve() {
		r, ok := o.cfg.Repeater.NextRepeat()
		if !ok {
			break
		}
		q.addRepeat(r, r.Published.Sub(o.started))
		some = true
	}
	for i := range o.flushes {
		o.flushes[i].events = o.Accepted()
	}
	return some
}

func (q *Queue) addRepeat(r plumtree.Repeat, published time.Duration) {
	kind := Plain
	if r.Headed {
		kind = Headed
	}
	from := len(q.waiting.bodies)
	q.waiting.bodies = append(q.waiting.bodies, r.Body...)
	m := q.push(from, kind)
	m.repeat = true
	m.Accepted = published
}

func (o *Outbox) publishRepeat(now time.Time, m *Message, body []byte) error {
	r := plumtree.Repeat{Body: body, Headed: m.Kind == Headed, Published: o.started.Add(m.Accepted)}
	return o.cfg.Repeater.PublishRepeat(now, r)
}
