package readers

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
)

const (
	// SpareFrom is the number of readers from which Set.Turn skips those that have no new messages. With fewer readers,
	// visiting them all is cheaper than the timer that skipping needs.
	SpareFrom = 16
	// SpareFor is how long an idle reader may be skipped. The reader may learn that much later of a loss, or of a value that
	// arrived without a message.
	SpareFor = 100 * time.Millisecond
)

// Set holds the readers of one peer. Each reader has an Owner, which is the caller's object for it. The zero value is empty.
//
// With many readers, a turn of the event loop fills only those for which the router has messages. The idle readers are
// skipped briefly, and then pass all new messages in one step. So a thousand idle readers hardly slow down other readers'
// messages.
type Set[Owner comparable] struct {
	owners   []Owner
	byCursor map[*journal.Reader]Owner
	router   journal.Router
	filledAt time.Time // filledAt is when all readers were last filled.
	until    time.Time // until is when all must be filled again. It is zero if no reader is being skipped.
}

// Add adds a reader to the set, so that Turn fills it.
func (s *Set[Owner]) Add(r *Reader, owner Owner) {
	if s.byCursor == nil {
		s.byCursor = map[*journal.Reader]Owner{}
	}
	s.byCursor[&r.cursor] = owner
	s.owners = append(s.owners, owner)
	s.router.Add(&r.cursor)
}

// Remove undoes Add.
func (s *Set[Owner]) Remove(r *Reader) {
	owner, added := s.byCursor[&r.cursor]
	if !added {
		return
	}
	delete(s.byCursor, &r.cursor)
	s.owners = slices.DeleteFunc(s.owners, func(other Owner) bool { return other == owner })
	s.router.Remove(&r.cursor)
}

// All lists the owners, the oldest first.
func (s *Set[Owner]) All() []Owner { return s.owners }

// Deadline is when the next Turn is due. The zero time means never.
func (s *Set[Owner]) Deadline() time.Time { return s.until }

// Turn calls fill for the owner of each reader that should be filled now. It calls now only if there are at least SpareFrom
// readers.
func (s *Set[Owner]) Turn(log *journal.Log, now func() time.Time, fill func(Owner)) {
	if s.until.IsZero() {
		s.router.Route(log)
	} else {
		s.router.Extend(log)
	}
	defer s.router.Done()
	s.until = time.Time{}
	if len(s.owners) >= SpareFrom {
		s.until = s.spareUntil(log, now())
	}
	if s.until.IsZero() {
		for _, owner := range s.owners {
			fill(owner)
		}
		return
	}
	for _, cursor := range s.router.Busy(log) {
		fill(s.byCursor[cursor])
	}
}

// spareUntil returns the time until which idle readers may be skipped, or the zero time if they must be filled now.
func (s *Set[Owner]) spareUntil(log *journal.Log, now time.Time) time.Time {
	if until := s.filledAt.Add(SpareFor); now.Before(until) && s.router.Spares(log) {
		return until
	}
	s.filledAt = now
	return time.Time{}
}

// StopSparing makes the next Turn fill all readers. It reports whether idle readers are currently being skipped.
func (s *Set[Owner]) StopSparing() bool {
	s.filledAt = time.Time{}
	return !s.until.IsZero()
}
