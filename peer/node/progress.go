package node

import (
	"sync/atomic"

	"hearsay/peer/journal"
)

// atHandStep is after how many messages of a long batch the loop is told. To tell it of each would slow a quick reader down.
const atHandStep = 16

// progress is how far the program is with what it has taken from a subscription.
type progress struct {
	confirms       bool
	atHand         atomic.Int64  // of the batch, not yet given
	given, handled atomic.Uint64 // with confirms
	listing        *listing      // nil without a name
	moved          bool          // a message was given since the listing was last told; of the program alone
}

func (p *progress) waiting() uint64 {
	given := p.given.Load()
	return uint64(p.atHand.Load()) + given - min(given, p.handled.Load())
}

// give hands the program so many more messages of the batch.
func (s *Subscription) give(count int) {
	p := &s.progress
	if p.listing != nil && count > 0 {
		p.moved = true
	}
	s.reader.Give(count)
	if rest := len(s.reader.Rest()); rest < atHandStep || rest%atHandStep == 0 || p.confirms {
		p.atHand.Store(int64(rest))
	}
	if p.confirms {
		p.given.Add(uint64(count))
	}
}

// noteDone is called when the program comes back for more, so that it has handled what it was given.
func (s *Subscription) noteDone() {
	if p := &s.progress; p.moved && !p.confirms {
		p.moved = false
		p.listing.move(s.Position(), true)
	}
}

// notePassed is called while there is no message for the program. Its position still passes over other topics, and over losses.
func (s *Subscription) notePassed() {
	if p := &s.progress; p.listing != nil && p.waiting() == 0 {
		p.listing.pass(s.Position())
	}
}

// Handled says that the program is done with so many messages since the subscription began, and gives the position behind the last
// of them. That may be empty for a reader without a name. The error says that it is no position. Any goroutine may call
// Handled, also after Close.
func (s *Subscription) Handled(messages uint64, position string) error {
	p := &s.progress
	if position != "" {
		if _, err := journal.ParsePosition(position); err != nil {
			return err
		}
	}
	before := p.handled.Swap(messages)
	p.listing.move(position, before != messages)
	return nil
}

// NoteError has [Node.Readers] show why a reader with a name could not handle a message. It is failing until it handles one, or notes
// an empty text. Any goroutine may call NoteError, also after Close.
func (s *Subscription) NoteError(text string) {
	if text == "" {
		s.progress.listing.move("", true)
		return
	}
	s.progress.listing.fail(text)
}

// SharesName reports whether another connected reader has the same ListenOptions.Name. Each of them gets every message. Any
// goroutine may call it.
func (s *Subscription) SharesName() bool {
	l := s.progress.listing
	return l != nil && l.sharesName.Load()
}
