package outbox

import (
	"errors"
	"math"
	"time"
)

// NeighborWithin is how long a message at a peer without a disk waits for a neighbor. It is the
// time after which a silent link is closed.
const NeighborWithin = 3 * time.Second

// ErrUnconfirmed answers a request with [Request.Neighbor] if no neighbor is known to have its
// messages. It is a warning: the driver still acknowledges them.
var ErrUnconfirmed = errors.New("no neighbor has confirmed the message")

// neighborWait is the wait for one copy at a peer without a disk. The peer's own memory is lost
// with its process, so the message waits until a neighbor has it too.
type neighborWait struct {
	// requests are answered in their order, which is nearly that of their messages. So a turn
	// examines only one request that it does not answer.
	requests []*Request
	// probe is set while the neighbors are unresponsive. No caller waits then.
	probe probe
}

// probe is a message whose confirmation shows whether waiting is worthwhile again.
type probe struct {
	count uint64    // count is the message's position among all of this run, or 0 for no probe.
	since time.Time // since is when the wait for it began.
}

// awaitsNeighbor reports whether a message with the chosen number of copies waits for a neighbor
// in place of a disk.
func (o *Outbox) awaitsNeighbor(chosen int) bool {
	return o.cfg.Disk == nil && !o.cfg.Visitor && o.Copies(chosen) == 1
}

// SkipsNeighbor reports whether a request with [Request.Neighbor] would not wait now, because the
// peer is alone or its neighbors are unresponsive.
func (o *Outbox) SkipsNeighbor() bool {
	return o.awaitsNeighbor(1) && (o.neighbor.probe.count > 0 || !o.core.HasStayingNeighbor())
}

func (o *Outbox) awaitNeighbor(now time.Time, r *Request) {
	if o.SkipsNeighbor() {
		r.caller.Answer(ErrUnconfirmed)
		return
	}
	r.until = now.Add(NeighborWithin)
	o.neighbor.requests = append(o.neighbor.requests, r)
}

// tendNeighbor answers the requests whose wait is over, and asks the neighbors about the others.
func (o *Outbox) tendNeighbor(now time.Time) {
	w := &o.neighbor
	if len(w.requests) == 0 && w.probe.count == 0 {
		return
	}
	for len(w.requests) > 0 && o.answerFromNeighbor(now, w.requests[0]) {
		w.requests[0] = nil
		w.requests = w.requests[1:]
	}
	o.reviewProbe(now)
	asked := w.probe.count
	if len(w.requests) > 0 {
		asked = w.requests[0].last
	}
	o.core.AskNeighbors(asked)
}

// answerFromNeighbor answers r if its wait is over, and reports whether it did.
func (o *Outbox) answerFromNeighbor(now time.Time, r *Request) bool {
	switch {
	case o.core.NeighborHas(r.first, r.last):
		r.caller.Answer(nil)
	case o.SkipsNeighbor() || !now.Before(r.until):
		o.neighbor.probe = probe{count: r.last, since: r.until.Add(-NeighborWithin)}
		r.caller.Answer(ErrUnconfirmed)
	default:
		return false
	}
	return true
}

// reviewProbe lets callers wait again once a neighbor has confirmed a message in time, or has all
// messages. A late confirmation is not enough: behind a backlog, each send would wait in vain.
func (o *Outbox) reviewProbe(now time.Time) {
	p := &o.neighbor.probe
	switch {
	case p.count == 0 || !o.core.NeighborHas(math.MaxUint64, p.count): // Earlier messages do not matter.
	case now.Sub(p.since) < NeighborWithin || o.core.NeighborHas(math.MaxUint64, o.core.Published()):
		*p = probe{}
	default:
		*p = probe{count: o.core.Published(), since: now}
	}
}

func (w *neighborWait) deadline() time.Time {
	if len(w.requests) == 0 {
		return time.Time{}
	}
	return w.requests[0].until
}
