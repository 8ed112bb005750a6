package readers

import (
	"hearsay/peer/journal"
)

// Amender changes what one reader gets, at this peer alone. The loop calls it with the queue after each Fill: the messages from
// the index first on are new. It may append messages that move no position, and must remove none.
type Amender func(cursor *journal.Reader, queue []journal.Message, first int) []journal.Message

// Amend sets the reader's Amender, which may be nil. It is shared.
func (r *Reader) Amend(a Amender) {
	r.amender = a
	r.amend(0)
}

func (r *Reader) amend(first int) {
	if r.amender != nil {
		r.queue = r.amender(&r.cursor, r.queue, first)
	}
}
