package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"

	"hearsay/peer/wire"
)

// maxUnreadChanges is how many changes a watch holds for its reader: more than a partition makes of 75 peers with 1,000 tokens
// each, and its healing. At the limit the watch ends.
const maxUnreadChanges = 200_000

// ErrSlowWatch ends a PresenceWatch whose reader has fallen too far behind.
var ErrSlowWatch = errors.New("the reader is too slow for the changes of presence")

// PresenceWatch is the tokens at one moment, and every change since. One goroutine at a time may read it.
type PresenceWatch struct {
	// Present are the tokens at the start, sorted by name.
	Present []Token
	// Alone says that the node had no neighbor then.
	Alone bool

	stopped <-chan struct{} // closed once the node has stopped
	filter  *wire.Filter    // nil matches all
	ctx     context.Context
	cancel  context.CancelCauseFunc
	begun   bool // Present is set; the loop writes it

	mu     sync.Mutex
	unread []PresenceChange
	wake   chan struct{}
}

func (w *PresenceWatch) matches(name string) bool { return w.filter == nil || w.filter.Match(name) }

// add queues the changes that match. It returns false if they end the watch.
func (w *PresenceWatch) add(changes []PresenceChange) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return true
	}
	for _, c := range changes {
		if w.matches(c.Name) {
			w.unread = append(w.unread, c)
		}
	}
	if len(w.unread) > maxUnreadChanges {
		w.unread = nil
		w.cancel(fmt.Errorf("%w: the limit is %d unread ones; begin anew", ErrSlowWatch, maxUnreadChanges))
		return false
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
	return true
}

// Next returns the changes that are there, at least one, in order; it waits for one if need be. The error is that of this
// context or the watch's, ErrClosed, or ErrSlowWatch. After this context's, Next may be called again.
func (w *PresenceWatch) Next(ctx context.Context) ([]PresenceChange, error) {
	var err error
	for {
		w.mu.Lock()
		changes := w.unread
		w.unread = nil
		w.mu.Unlock()
		if len(changes) > 0 {
			return changes, nil
		}
		if err != nil {
			return nil, err
		}
		select {
		case <-w.wake:
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-w.ctx.Done():
			err = context.Cause(w.ctx)
		case <-w.stopped:
			err = ErrClosed
		}
	}
}

// Changes iterates over the changes, and ends with the error that ends the watch. Leaving it closes the watch.
func (w *PresenceWatch) Changes() iter.Seq2[PresenceChange, error] {
	return func(yield func(PresenceChange, error) bool) {
		defer w.Close()
		for {
			changes, err := w.Next(context.Background())
			if err != nil {
				yield(PresenceChange{}, err)
				return
			}
			for _, c := range changes {
				if !yield(c, nil) {
					return
				}
			}
		}
	}
}

// Close ends the watch before its context does.
func (w *PresenceWatch) Close() { w.cancel(context.Canceled) }
