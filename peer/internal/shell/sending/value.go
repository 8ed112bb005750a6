package sending

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/loop"
)

// ErrNoValues is returned when a send-only node is asked to read or set kept values.
var ErrNoValues = errors.New("a node with SendOnly receives nothing, so it does not know the kept values: leave SendOnly out")

// postValue implements Post for a prepared post that sets a value.
func (s *Sender) postValue(ctx context.Context, p outbox.Post, o Options) (receipt outbox.Receipt, refusal error) {
	if err := s.awaitValues(ctx); err != nil {
		return outbox.Receipt{}, err
	}
	set := func(now time.Time) { receipt, refusal = s.acceptValue(now, &p, &o) }
	for {
		if !o.TryTurn || !s.loop.Try(set) {
			if err := s.loop.Call(ctx, set); err != nil {
				return outbox.Receipt{}, err
			}
		}
		if !errors.Is(refusal, outbox.ErrBusy) {
			return receipt, refusal
		}
		select {
		case <-time.After(outbox.RetryEvery):
		case <-ctx.Done():
			return outbox.Receipt{}, context.Cause(ctx)
		}
	}
}

// PostValues sets values in one turn of the event loop, and stops at the first value that would have to wait. It passes the
// receipts to o.Accepted. Call it only after Post has set a value, because PostValues does not wait for the neighbors' values
// to load.
func (s *Sender) PostValues(ctx context.Context, values iter.Seq[outbox.Post], o Options) error {
	var refusal error
	err := s.loop.Call(ctx, func(now time.Time) {
		for p := range values {
			if refusal = s.outbox.Prepare(&p); refusal != nil {
				return
			}
			if _, refusal = s.acceptValue(now, &p, &o); refusal != nil {
				return
			}
		}
	})
	if errors.Is(refusal, outbox.ErrBusy) {
		refusal = nil
	}
	return cmp.Or(err, refusal)
}

// SetOwn sets a transient value for the peer itself, without a trace. date may be nil. SetOwn runs on the event loop, so it
// returns outbox.ErrBusy instead of waiting.
func (s *Sender) SetOwn(p outbox.Post, date outbox.Dater) error {
	if err := s.outbox.Prepare(&p); err != nil {
		return err
	}
	untrace := func(outbox.Receipt) { s.outbox.UntraceOwn() }
	_, err := s.acceptValue(s.loop.Now(), &p, &Options{Date: date, Accepted: untrace})
	return err
}

// acceptValue passes a value to the outbox. It runs on the event loop, and the same turn then publishes the value. It may
// return outbox.ErrBusy.
func (s *Sender) acceptValue(now time.Time, p *outbox.Post, o *Options) (receipt outbox.Receipt, err error) {
	s.Publish() // so that the table has every value that was accepted
	s.mu.Lock()
	defer s.mu.Unlock()
	if o.Date != nil {
		receipt, err = s.outbox.AcceptDated(now, p, o.Parent, o.Date)
	} else {
		receipt, err = s.outbox.AcceptValue(now, p, o.Parent)
	}
	if err == nil && o.Accepted != nil {
		o.Accepted(receipt)
	}
	return receipt, WithRemedy(err)
}

// awaitValues waits until the node may set values.
func (s *Sender) awaitValues(ctx context.Context) error {
	if s.sendOnly {
		return ErrNoValues
	}
	select {
	case <-s.valuesKnown:
		return nil
	case <-s.loop.Done():
		return loop.ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// SetRecord is like SetOwn, but the value need not be transient, and it must beat the value that the neighbors have. So
// SetRecord returns outbox.ErrBusy until the neighbors' values are loaded.
func (s *Sender) SetRecord(now time.Time, p *outbox.Post) error {
	select {
	case <-s.valuesKnown:
	default:
		return outbox.ErrBusy
	}
	if p.Transient {
		return s.SetOwn(*p, nil)
	}
	if err := p.Check(); err != nil {
		return err
	}
	_, err := s.acceptValue(now, p, &Options{})
	return err
}
