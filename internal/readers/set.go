package readers

import (
	"slices"
	"time"

	"hearsay/peer/journal"
)

const (
	// SpareFrom is from how many readers on idle ones are spared. To look at fewer costs less than the timer.
	SpareFrom = 16
	// SpareFor is how late an idle reader may learn of a loss, or of a value that came by no message.
	SpareFor = 100 * time.Millisecond
)

// Set is the readers of one peer, each with its owner in the shell. The zero value is empty.
//
// With many readers, a turn fills only those for which the router has messages. The others are spared for a moment, and then
// jump over all that has come at once. So a thousand idle readers cost the messages of others almost nothing.
type Set[Owner comparable] struct {
	owners   []Owner
	byCursor map[*journal.Reader]Owner
	router   journal.Router
	filledAt time.Time // when all were last filled
	until    time.Time // when they must be again; zero if none has been spared since
}

// Add has the turns fill a reader.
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

// Turn calls fill for the owners whose readers are to be filled now. It asks for the time only if there are many.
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

// spareUntil is until when idle readers need not be filled. It is zero if they must be now.
func (s *Set[Owner]) spareUntil(log *journal.Log, now time.Time) time.Time {
	if until := s.filledAt.Add(SpareFor); now.Before(until) && s.router.Spares(log) {
		return until
	}
	s.filledAt = now
	return time.Time{}
}

// StopSparing has the next Turn fill all readers. It reports whether any are being spared.
func (s *Set[Owner]) StopSparing() bool {
	s.filledAt = time.Time{}
	return !s.until.IsZero()
}
