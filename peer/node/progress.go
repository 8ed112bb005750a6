package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/lag"
	"hearsay/peer/internal/sending"
	table "hearsay/peer/internal/values"
	"hearsay/peer/journal"
	"hearsay/peer/node/internal/shell"
)

const (
	// atHandStep is after how many messages of a long batch the loop is told. To tell it of each would slow a quick reader down.
	atHandStep = 16
	// listEvery is how often the record of a named reader is written, at most.
	listEvery = time.Second
	// listPatience is how long one write may wait: for the values of the mesh, or for room in the lane.
	listPatience = 15 * time.Second
)

// progress is how far the program is with what it has taken from a subscription.
type progress struct {
	confirms       bool
	atHand         atomic.Int64  // of the batch, not yet given
	given, handled atomic.Uint64 // with confirms
	listing        *listing      // nil without a name
	moved          bool          // an event was given since the listing was last told; of the program alone
}

func (p *progress) waiting() uint64 {
	given := p.given.Load()
	return uint64(p.atHand.Load()) + given - min(given, p.handled.Load())
}

// give hands the program so many more messages of the batch.
func (s *Subscription) give(count int) {
	p := &s.progress
	if p.listing != nil && slices.ContainsFunc(s.reader.Rest()[:count], func(m Message) bool { return !m.Transient && !m.Current }) {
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
		p.listing.move(s.Position())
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
	if before := p.handled.Swap(messages); before != messages && position != "" {
		p.listing.move(position)
	}
	return nil
}

// listing keeps the record of a named reader up to date. Nil does nothing.
type listing struct {
	shell   *shell.Shell
	sender  *sending.Sender
	release context.CancelFunc // gives up the token which says that the reader is connected
	writing sync.Mutex         // keeps the writes in order
	written string             // the position that was last written

	mu     sync.Mutex  // guards record, timer and closed
	record lag.Record  // what the next write has
	timer  *time.Timer // nil unless a write is planned
	closed bool        // the subscription has ended, so writes are not delayed
}

// enlist lists a new subscription under its name.
func (s *Subscription) enlist(options *ListenOptions, names *services, peer string) error {
	r := s.reading
	ctx, release := context.WithCancel(r.shell.Context())
	l := &listing{shell: r.shell, sender: r.sender, release: release}
	l.record = lag.Record{Name: options.Name, Filters: slices.Clone(options.Topics), Peer: peer, Position: s.Position()}
	if err := names.announce(ctx, lag.Topic(options.Name), nil); err != nil {
		release()
		return fmt.Errorf("the reader %q cannot be listed: %w", options.Name, err)
	}
	l.update() // a full table stops no reader
	s.progress.listing = l
	return nil
}

func (l *listing) move(position string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	l.record.Position = position
	closed := l.closed
	if l.timer == nil && !closed {
		l.timer = time.AfterFunc(listEvery, l.update)
	}
	l.mu.Unlock()
	if closed {
		l.update()
	}
}

func (l *listing) close() {
	if l == nil {
		return
	}
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.update()
	l.release()
}

func (l *listing) update() {
	if err := l.write(); err != nil && !errors.Is(err, ErrClosed) {
		l.shell.Tell(func(time.Time) {
			l.shell.Warn("the progress of a named reader cannot be noted, so it is not listed, or seems further behind than it is", "reader", l.record.Name, "err", err)
		})
	}
}

func (l *listing) write() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	record, closed := l.record, l.closed
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	l.mu.Unlock()
	if l.written != "" && journal.SamePlace(record.Position, l.written) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), listPatience)
	defer cancel()
	post := outbox.Post{Topic: lag.Topic(record.Name), Text: record.Text(), Keep: true, Transient: true}
	if l.written == "" || closed { // a power cut must not take a reader off the list
		post.Headers = []Header{{Key: table.UrgentHeader, Value: "1"}}
	}
	_, err := l.sender.Post(ctx, &post, sending.Options{})
	if err == nil {
		l.written = record.Position
	}
	return err
}
