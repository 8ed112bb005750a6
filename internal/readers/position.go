package readers

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
)

// Located reports whether the reader keeps a position.
func (r *Reader) Located() bool { return r.position != nil }

// Locate begins to keep one: the cursor's, less what the program does not have yet. The program waits meanwhile. It is shared.
func (r *Reader) Locate(log *journal.Log) {
	r.position = new(log.Position(&r.cursor, slices.Concat(r.Rest(), r.queue)...))
	r.noted = r.given
}

// note moves the position behind what the program has been given, unless that confirms by itself.
func (r *Reader) note() {
	for ; !r.feed && r.Located() && r.noted < r.given; r.noted++ {
		r.position.Advance(&r.batch[r.noted])
	}
}

// Confirm moves a feed's position behind its oldest unconfirmed message, which is m. It is shared.
func (r *Reader) Confirm(m *journal.Message) {
	if r.Located() && !m.Transient {
		r.position.Advance(m)
		r.unconfirmed--
	}
}

// Settle reports whether the program is done with all that was read from the log. If so, the position moves on to the
// checkpoint. The program calls it, or for a feed the loop. It is shared.
func (r *Reader) Settle() (done bool) {
	r.note()
	if r.feed {
		done = len(r.queue) == 0 && (r.unconfirmed <= 0 || planted.On(planted.PassUnconfirmed))
	} else {
		done = len(r.queue) == 0 && len(r.Rest()) == 0
	}
	if done && r.Located() {
		r.position.Apply(r.checkpoint)
	}
	return done
}

// AtEnd reports whether the last Fill has reached the end of the log. The loop calls it.
func (r *Reader) AtEnd() bool { return r.cursor.AtEnd() }

// Position is the text of the position after Settle, or empty if there is none. For a feed it is shared.
func (r *Reader) Position(now time.Time) string {
	if !r.Located() {
		return ""
	}
	r.position.Stamp(now)
	return r.position.String()
}
