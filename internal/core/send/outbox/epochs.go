package outbox

import "slices"

// maxEpochs is how many epochs of a run are remembered. A new epoch starts only when another peer forges this peer's messages,
// and at most once a second. At the limit, the oldest epoch is forgotten, and callers can no longer wait for its individual
// messages.
const maxEpochs = 1024

// epoch is the series of messages that were accepted under one origin.
type epoch struct {
	first  ID     // the ID of the epoch's first message
	before uint64 // the count of the last message before the epoch
}

// beginEpoch records that the next message is the first of a new origin.
func (q *Queue) beginEpoch() {
	if len(q.epochs) == maxEpochs {
		q.epochs = slices.Delete(q.epochs, 0, 1)
	}
	q.epochs = append(q.epochs, epoch{q.next, q.accepted})
}

// Adopt records that a message from an earlier run has been added to the Acks again, so that this run can acknowledge it.
func (q *Queue) Adopt(id ID) {
	if q.adopted == nil {
		q.adopted = map[ID]bool{}
	}
	q.adopted[id] = true
}

// Count returns the count of a message that this run has accepted. For a message that was passed to Adopt, the count is 0.
func (q *Queue) Count(id ID) (count uint64, known bool) {
	last := q.accepted // the count of the last message in epoch e
	for _, e := range slices.Backward(q.epochs) {
		if e.first.Origin == id.Origin && id.Seq >= e.first.Seq && id.Seq-e.first.Seq < last-e.before {
			return e.before + 1 + id.Seq - e.first.Seq, true
		}
		last = e.before
	}
	return 0, q.adopted[id]
}
