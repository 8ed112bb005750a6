package sending

import (
	"context"
	"iter"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/unanswered"
)

// answer is a goroutine that waits for the outbox. It has room for one error.
type answer chan error

func (a answer) Answer(err error) { a <- err }

// explainedAnswer is an answer whose error is first explained on the loop.
type explainedAnswer struct {
	done    answer
	explain func(error) error
}

func (a *explainedAnswer) Answer(err error) { a.done <- a.explain(err) }

// Copies is how many copies a message needs if its sender does not choose.
func (s *Sender) Copies() int { return s.outbox.Copies(0) }

// Request returns what the messages of the receipts still need. It is nil if there is nothing to wait for.
func (s *Sender) Request(receipts iter.Seq[outbox.Receipt]) (*outbox.Request, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbox.Request(receipts)
}

// Await waits for the copies of a request. It returns loop.ErrClosed, or what explain makes of the outbox's answer on the loop.
func (s *Sender) Await(ctx context.Context, request *outbox.Request, explain func(error) error) error {
	caller := &explainedAnswer{done: make(answer, 1), explain: explain}
	s.loop.Tell(func(now time.Time) { s.outbox.Await(now, request, caller) })
	for ended := ctx.Done(); ; ended = nil {
		select {
		case err := <-caller.done:
			return err
		case <-s.loop.Done():
			if len(caller.done) == 0 {
				return loop.ErrClosed
			}
		case <-ended:
			s.loop.Tell(func(time.Time) { request.Expire() })
		}
	}
}

// Flush returns once a long-running peer has all that was accepted. At the context's deadline, the error has what why returns.
func (s *Sender) Flush(ctx context.Context, why func() string) error {
	done := make(answer, 1)
	err := s.loop.Call(ctx, func(now time.Time) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.outbox.Flush(now, done)
	})
	if err != nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		s.loop.Tell(func(time.Time) { s.outbox.CancelFlush(done) })
		return unanswered.Explain(ctx, why)
	case <-s.loop.Done():
	}
	select {
	case err := <-done:
		return err
	default:
		return loop.ErrClosed
	}
}
