package readers

import (
	"hearsay/internal/core/log/journal"
)

// An Amender adds messages to what one reader receives, at this peer only. The event loop calls it with the queue after each
// Fill. The messages from index first onward are new. An Amender may append messages that do not move the position, and must
// not remove any.
type Amender func(cursor *journal.Reader, queue []journal.Message, first int) []journal.Message

// Amend sets the reader's Amender, which may be nil. The caller must hold the reader's lock.
func (r *Reader) Amend(a Amender) {
	r.amender = a
	r.amend(0)
}

func (r *Reader) amend(first int) {
	if r.amender != nil {
		r.queue = r.amender(&r.cursor, r.queue, first)
		r.full = r.full || len(r.queue) >= ReadAhead // An Amender may add any number of messages.
	}
}
