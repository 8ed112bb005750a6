package sending

import (
	"context"
	"iter"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/internal/shell/loop"
)

// answer is the channel on which a goroutine waits for the outbox's result. It has a buffer of one.
type answer chan error

func (a answer) Answer(err error) { a <- err }

// explainedAnswer is like answer, but first passes the result through explain, on the event loop.
type explainedAnswer struct {
	done    answer
	explain func(error) error
}

func (a *explainedAnswer) Answer(err error) { a.done <- a.explain(err) }

// Copies returns the default number of copies that must exist before a message is acknowledged.
func (s *Sender) Copies() int { return s.outbox.Copies(0) }

// Request builds the argument for Await from the receipts of published messages. It returns nil if
// the messages need no waiting.
func (s *Sender) Request(receipts iter.Seq[outbox.Receipt]) (*outbox.Request, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbox.Request(receipts)
}

// Await waits until the request's messages have enough copies. It passes the outbox's result through explain, on the event
// loop, and returns that. If the loop ends first, it returns loop.ErrClosed.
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

// Flush waits until a neighbor that is a long-running peer has every message that this node has
// accepted. If the context's deadline passes first, the error includes the text that why returns.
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
