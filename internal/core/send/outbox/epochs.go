package outbox

import "slices"

// maxEpochs is how many epochs of a run are remembered. An epoch is the series of messages under one origin. A new one
// starts only when another peer forges this peer's messages or after a fork, and at most once a second. At the limit, the oldest epoch is
// forgotten, and callers can no longer wait for its individual messages.
const maxEpochs = 1024

// epoch is the series of messages that were accepted under one origin.
type epoch struct {
	first  ID     // the ID of the epoch's first message
	before uint64 // how many messages this run had accepted before the epoch
}

// beginEpoch records that the next message is the first of a new origin.
func (q *Queue) beginEpoch() {
	if len(q.epochs) == maxEpochs {
		q.epochs = slices.Delete(q.epochs, 0, 1)
	}
	q.epochs = append(q.epochs, epoch{q.next, q.accepted})
}

// Adopt records that a message from before the last restart is being saved again, so that a retry of it can be acknowledged.
func (q *Queue) Adopt(id ID) {
	if q.adopted == nil {
		q.adopted = map[ID]bool{}
	}
	q.adopted[id] = true
}

// Count returns the position of a message among all that this run has accepted, from 1. For a message that was passed to
// Adopt, it returns 0.
func (q *Queue) Count(id ID) (count uint64, known bool) {
	last := q.accepted // how many messages were accepted up to the end of epoch e
	for _, e := range slices.Backward(q.epochs) {
		if e.first.Origin == id.Origin && id.Seq >= e.first.Seq && id.Seq-e.first.Seq < last-e.before {
			return e.before + 1 + id.Seq - e.first.Seq, true
		}
		last = e.before
	}
	return 0, q.adopted[id]
}
