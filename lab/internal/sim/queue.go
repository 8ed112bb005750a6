package sim

type kind uint8

const (
	evWake     kind = iota // the core's deadline
	evArrive               // the head of a pipe has crossed the network
	evDial                 // a SYN arrives
	evAnswered             // its answer is back, or there is none
	evDatagram             // an announcement arrives at a part of those who are to hear it
	evResolved             // the join list's names stand for these
	evStalled              // a pipe was silent for as long as TCP takes it
	evCall                 // what a scenario asked for
)

// event is one thing that will happen. Which fields mean something depends on kind.
type event struct {
	at    int64 // virtual nanoseconds
	order uint64
	kind  kind
	run   uint32 // of host; if it has been started anew since, the event is void
	host  *Host
	pipe  *pipe
	dial  *dial
	gram  *datagram
	first int // of gram's receivers
	last  int
	call  func()
}

// queue holds the events to come, the earliest first, and of one instant in their order. It is a heap with four children to a
// node: their keys lie in one cache line, which is a third faster than two.
type queue struct {
	heap  []slot
	order uint64
	free  []*event
}

// slot keeps an event's key beside its pointer, so that the heap moves without following pointers.
type slot struct {
	at    int64
	order uint64
	ev    *event
}

func (a slot) before(b slot) bool {
	return a.at < b.at || a.at == b.at && a.order < b.order
}

// push adds an event and returns it to be filled in. It is reused after it was popped and released.
func (q *queue) push(at int64, k kind) *event {
	var e *event
	if n := len(q.free); n > 0 {
		e = q.free[n-1]
		q.free = q.free[:n-1]
	} else {
		e = new(event)
	}
	q.order++
	e.at, e.order, e.kind = at, q.order, k
	s := slot{at, q.order, e}
	q.heap = append(q.heap, s)
	i := len(q.heap) - 1
	for i > 0 {
		up := (i - 1) / 4
		if !s.before(q.heap[up]) {
			break
		}
		q.heap[i] = q.heap[up]
		i = up
	}
	q.heap[i] = s
	return e
}

func (q *queue) next() (at int64, ok bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// pop removes the earliest event. The queue must not be empty.
func (q *queue) pop() *event {
	e := q.heap[0].ev
	n := len(q.heap) - 1
	s := q.heap[n]
	q.heap[n].ev = nil
	q.heap = q.heap[:n]
	if n == 0 {
		return e
	}
	i := 0
	for c := 1; c < n; c = 4*i + 1 {
		least := c
		for k := c + 1; k < min(c+4, n); k++ {
			if q.heap[k].before(q.heap[least]) {
				least = k
			}
		}
		if !q.heap[least].before(s) {
			break
		}
		q.heap[i] = q.heap[least]
		i = least
	}
	q.heap[i] = s
	return e
}

func (q *queue) release(e *event) {
	*e = event{}
	q.free = append(q.free, e)
}
