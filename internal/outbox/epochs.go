package outbox

import "slices"

// maxEpochs is how many epochs of a run are remembered. A new one begins only when another peer forges this one's messages, and once
// a second at most. At the limit the oldest is forgotten, so its messages are no longer acknowledged one by one.
const maxEpochs = 1024

// epoch is the messages that were accepted under one origin.
type epoch struct {
	first  ID     // of the first of them
	before uint64 // the count of the last message before them
}

// beginEpoch notes that the next message is the first of its origin.
func (q *Queue) beginEpoch() {
	if len(q.epochs) == maxEpochs {
		q.epochs = slices.Delete(q.epochs, 0, 1)
	}
	q.epochs = append(q.epochs, epoch{q.next, q.accepted})
}

// Adopt notes that a message of an earlier run has been added to the Acks again, so that this run can acknowledge it.
func (q *Queue) Adopt(id ID) {
	if q.adopted == nil {
		q.adopted = map[ID]bool{}
	}
	q.adopted[id] = true
}

// Count returns the count of a message that this run has accepted. That of an adopted message is 0.
func (q *Queue) Count(id ID) (count uint64, known bool) {
	last := q.accepted // of the epoch
	for _, e := range slices.Backward(q.epochs) {
		if e.first.Origin == id.Origin && id.Seq >= e.first.Seq && id.Seq-e.first.Seq < last-e.before {
			return e.before + 1 + id.Seq - e.first.Seq, true
		}
		last = e.before
	}
	return 0, q.adopted[id]
}
