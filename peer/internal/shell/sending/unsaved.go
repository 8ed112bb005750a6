package sending

import (
	"errors"
	"fmt"
	"iter"

	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/disk"
)

// ErrNotSaved means that a message could not be written to disk. Package node exports it as
// node.ErrNotSaved.
var ErrNotSaved = errors.New("not saved to the disk")

// NotSaved returns an error that wraps ErrNotSaved and the cause, and includes the remedy if there is one.
func NotSaved(cause error) error {
	if errors.Is(cause, outbox.ErrEvicted) {
		return fmt.Errorf("%w: %w", ErrNotSaved, cause)
	}
	return fmt.Errorf("%w: %w; %s", ErrNotSaved, cause, disk.Remedy(cause))
}

// WithRemedy converts an *outbox.DiskError to ErrNotSaved. It returns other errors unchanged.
func WithRemedy(err error) error {
	if failure, ok := errors.AsType[*outbox.DiskError](err); ok {
		return NotSaved(failure.Err)
	}
	return err
}

// All returns one range that covers all non-transient messages that were accepted since the node
// started.
func (s *Sender) All() []outbox.Span {
	s.mu.Lock()
	defer s.mu.Unlock()
	return []outbox.Span{{First: 1, Last: s.outbox.Accepted()}}
}

// Spans converts receipts to ranges of message numbers, for disk.Writer.Wait. These are not tracing
// spans. An error wraps ErrNotSaved.
func (s *Sender) Spans(receipts iter.Seq[outbox.Receipt]) ([]outbox.Span, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	messages, err := s.outbox.Spans(receipts)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotSaved, err)
	}
	return messages, nil
}
