package journal

import (
	"container/heap"
	"time"

	"hearsay/peer/internal/loss"
)

// readableByTime lists what r may read next of some origins, in the order of publication. The order of the log says little about
// that at a peer with a disk: a machine's earlier run may have come after its later one.
func (w *walker) readableByTime(r *Reader, origins []*Origin) []Place {
	var queues byNextTime
	total := 0
	for i, o := range origins {
		q := queue{places: w.readable(r, o), next: loss.LongAgo, rank: i}
		total += len(q.places)
		if w.dateQueue(&q) {
			queues = append(queues, q)
		}
	}
	heap.Init(&queues)
	places := make([]Place, 0, total)
	for len(queues) > 0 {
		q := &queues[0]
		places = append(places, q.places[0])
		q.places = q.places[1:]
		if w.dateQueue(q) {
			heap.Fix(&queues, 0)
		} else {
			heap.Pop(&queues)
		}
	}
	return places
}

// queue is the messages of one origin that have yet to be merged.
type queue struct {
	places []Place       // in the order of their numbers
	next   time.Duration // when the first of them was published
	rank   int           // decides between queues with the same time
}

// dateQueue sets the time of a queue, and reports false if it is empty. Times may go back a little, and an origin's messages must
// stay in order.
func (w *walker) dateQueue(q *queue) bool {
	if len(q.places) == 0 {
		return false
	}
	_, e := w.store.memory.at(q.places[0])
	q.next = max(q.next, e.guess())
	return true
}

// byNextTime is a heap with the queue on top whose next message is the oldest.
type byNextTime []queue

func (h byNextTime) Len() int      { return len(h) }
func (h byNextTime) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h byNextTime) Less(i, j int) bool {
	return h[i].next < h[j].next || h[i].next == h[j].next && h[i].rank < h[j].rank
}

func (h *byNextTime) Push(q any) { *h = append(*h, q.(queue)) }

func (h *byNextTime) Pop() any {
	*h = (*h)[:len(*h)-1]
	return nil // no caller wants it
}
