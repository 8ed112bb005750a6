package readers

import "hearsay/peer/journal"

// Release ends the batch, all of which the program has been given. It comes before Take.
func (r *Reader) Release() {
	r.note()
	clear(r.batch)
	r.batch = r.batch[:0]
	r.given = 0
	r.noted = 0
}

// Take makes the queue the next batch. It reports whether the queue was full, so that the loop should fill it again. It is shared.
func (r *Reader) Take() (wasFull bool) {
	if len(r.queue) == 0 {
		return false
	}
	wasFull = r.full
	r.queue, r.batch = r.batch, r.queue
	r.full = false
	r.bytes = 0
	r.checks = r.perishes
	for i := 0; r.feed && r.Located() && i < len(r.batch); i++ {
		if !r.batch[i].Transient {
			r.unconfirmed++
		}
	}
	return wasFull
}

// Rest is what the program has yet to be given of the batch.
func (r *Reader) Rest() []journal.Message { return r.batch[r.given:] }

// Give notes that the program has so many more messages of the batch.
func (r *Reader) Give(count int) { r.given += count }

// Opening reports whether more of the first values may follow. Ended says that the queue gets no more. It is shared.
func (r *Reader) Opening(ended bool) bool {
	if rest := r.Rest(); len(rest) > 0 {
		return rest[0].Current || r.catchingUp
	}
	if len(r.queue) > 0 {
		return r.queue[0].Current || r.catchingUp
	}
	r.catchingUp = r.catchingUp && r.opening
	return r.opening || ended
}
