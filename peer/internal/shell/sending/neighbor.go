package sending

import (
	"context"
	"time"

	"hearsay/internal/core/send/outbox"
)

// SkipsNeighbor is [outbox.Outbox.SkipsNeighbor] as of the last turn of the event loop.
func (s *Sender) SkipsNeighbor() bool { return s.skipsNeighbor.Load() }

// AwaitNeighbor serves a request with Neighbor set, and reports whether a neighbor has confirmed
// its messages. It passes the outcome to note, even if ctx has ended the call before.
func (s *Sender) AwaitNeighbor(ctx context.Context, request *outbox.Request, note func(confirmed bool)) bool {
	if s.SkipsNeighbor() {
		note(false)
		return false
	}
	caller := &explainedAnswer{done: make(answer, 1), explain: func(err error) error {
		note(err == nil)
		return err
	}}
	s.loop.Tell(func(now time.Time) { s.outbox.Await(now, request, caller) })
	select {
	case err := <-caller.done:
		return err == nil
	case <-ctx.Done():
	case <-s.loop.Done():
	}
	return len(caller.done) > 0 && <-caller.done == nil
}
