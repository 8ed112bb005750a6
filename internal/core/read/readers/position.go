package readers

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
)

// Located reports whether the reader keeps a position.
func (r *Reader) Located() bool { return r.position != nil }

// Locate starts tracking the reader's position. The position is that of the cursor, minus the messages not yet delivered to
// the program. The program must wait during the call, and the caller must hold the reader's lock.
func (r *Reader) Locate(log *journal.Log) {
	unread := slices.Concat(r.Rest(), r.queue)
	r.position = new(log.Position(&r.cursor, unread...))
	r.noted = r.given
	if len(unread) > 0 { // Settle needs a checkpoint to pass the messages that the cursor has skipped behind them.
		r.checkpoint = r.cursor.Checkpoint()
	}
}

// note advances the position past the messages delivered to the program, unless the program acknowledges messages manually.
func (r *Reader) note() {
	for ; !r.feed && r.Located() && r.noted < r.given; r.noted++ {
		r.position.Advance(&r.batch[r.noted])
	}
}

// Confirm acknowledges m and advances the position past it. m must be the oldest unacknowledged message of a reader with
// manual acknowledgement. The caller must hold the reader's lock.
func (r *Reader) Confirm(m *journal.Message) {
	if r.Located() && !m.Transient {
		r.position.Advance(m)
		r.unconfirmed--
	}
}

// ConfirmStride is like Confirm for each of the messages that s stands for.
func (r *Reader) ConfirmStride(s *journal.Stride) {
	if r.Located() {
		s.Advance(r.position)
		r.unconfirmed -= s.Len()
	}
}

// Settle reports whether the program has finished with all messages read from the log. If so, the position also advances
// past the messages that the reader skipped, such as those of other topics. The program calls Settle, or the event loop does
// if the reader acknowledges manually. The caller must hold the reader's lock.
func (r *Reader) Settle() (done bool) {
	r.note()
	if r.feed {
		done = len(r.queue) == 0 && (r.unconfirmed <= 0 || planted.On(planted.PassUnconfirmed))
	} else {
		done = len(r.queue) == 0 && len(r.Rest()) == 0
	}
	if done && r.Located() {
		r.position.Apply(r.checkpoint)
		r.applied = r.checkpoint
	}
	return done
}

// AtEnd reports whether the last Fill reached the end of the log. Only the event loop may call it.
func (r *Reader) AtEnd() bool { return r.cursor.AtEnd() }

// Position returns the position as text, or "" if the reader tracks none. Call Settle first. If the reader acknowledges
// manually, the caller must hold the reader's lock.
func (r *Reader) Position(now time.Time) string {
	if !r.Located() {
		return ""
	}
	r.position.Stamp(now)
	return r.position.String()
}
