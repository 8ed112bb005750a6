package node

import (
	"sync/atomic"

	"hearsay/internal/core/log/journal"
)

// undeliveredStep is how often progress.undelivered is updated during a long batch, in messages. Updating it for every message
// would slow down a fast reader.
const undeliveredStep = 16

// progress tracks how many of a subscription's messages the application has received and handled.
type progress struct {
	confirms       bool
	undelivered    atomic.Int64  // messages of the current batch that the application has not received yet
	given, handled atomic.Uint64 // totals of received and acknowledged messages; counted only if confirms is true
	listing        *listing      // nil unless the reader has a name

	// moved is true if the reader's position has advanced since it was last passed to listing.
	// Only the goroutine that reads the subscription uses it.
	moved bool
}

func (p *progress) waiting() uint64 {
	given := p.given.Load()
	return uint64(p.undelivered.Load()) + given - min(given, p.handled.Load())
}

// give records that the application has received count more messages of the current batch.
func (s *Subscription) give(count int) {
	p := &s.progress
	if p.listing != nil && count > 0 {
		p.moved = true
	}
	s.reader.Give(count)
	if rest := len(s.reader.Rest()); rest < undeliveredStep || rest%undeliveredStep == 0 || p.confirms {
		p.undelivered.Store(int64(rest))
	}
	if p.confirms {
		p.given.Add(uint64(count))
	}
}

// noteDone is called when the application asks for more messages. Without explicit acknowledgement, that marks all earlier
// messages as handled.
func (s *Subscription) noteDone() {
	if p := &s.progress; p.moved && !p.confirms {
		p.moved = false
		p.listing.move(s.Position(), true)
	}
}

// notePassed updates a named reader's recorded position if the reader has no unhandled messages.
// Even an idle reader's position advances, past messages of other topics and past lost messages.
func (s *Subscription) notePassed() {
	if p := &s.progress; p.listing != nil && p.waiting() == 0 {
		p.listing.setPosition(s.Position())
	}
}

// recordPassed is called when listing.passDue has fired. It schedules a write of the position.
func (s *Subscription) recordPassed() {
	l := s.progress.listing
	l.passPlanned.Store(false)
	s.notePassed()
	l.plan()
}

// Handled acknowledges messages.
// The count in messages is cumulative: it is how many the program has handled since the subscription began.
// position is the position after the last of them, and may be empty for a reader without a name.
// Handled returns an error if position is invalid. It is safe for concurrent use, and may be called after Close.
func (s *Subscription) Handled(messages uint64, position string) error {
	p := &s.progress
	if position != "" {
		if _, err := journal.ParsePosition(position); err != nil {
			return err
		}
	}
	before := p.handled.Swap(messages)
	p.listing.move(position, before != messages)
	p.listing.planPass() // The subscription may have skipped messages beyond that position.
	return nil
}

// NoteError records why a named reader could not handle a message, for display by [Node.Readers]. The reader is listed as
// failing until it handles a message, or calls NoteError with an empty text. NoteError is safe for concurrent use, and may be
// called after Close. A text that begins with "given up: " counts as a discarded message in MessageStatus.GivenUp.
func (s *Subscription) NoteError(text string) {
	if text == "" {
		s.progress.listing.move("", true)
		return
	}
	s.reading.losses.noteError(text)
	s.progress.listing.fail(text)
}

// SharesName reports whether another connected reader has the same ListenOptions.Name. Such readers do not share the work: each
// receives every message. SharesName is safe for concurrent use.
func (s *Subscription) SharesName() bool {
	l := s.progress.listing
	return l != nil && l.sharesName.Load()
}
