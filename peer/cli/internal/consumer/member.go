package consumer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// signEvery is how often a member tells its peer that a command still runs: several times within the peer's patience.
	signEvery = 5 * time.Second
	// tellFor bounds one request of a member. It is below that patience.
	tellFor = 10 * time.Second
)

// errNoMember ends the feed of a member that its peer no longer knows, or that cannot reach it.
var errNoMember = errors.New("this reader is no longer a member of its consumer group")

// join begins the feed of a member. That outlasts ctx, since the member leaves with its feed, and must first confirm what it has done.
func join(ctx context.Context, client *api.Client, options *node.GroupOptions) (*api.Feed, error) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	return client.Join(lasting, *options)
}

// member is the progress of a feed in a consumer group. It tells the peer at once, since the next messages wait for that.
type member struct {
	feed      *api.Feed
	log       *slog.Logger
	taken     uint64 // messages that were handled or skipped
	confirmed uint64
	err       error // of a request; the feed then ends
}

// tell makes a request, also while the reader stops.
func (m *member) tell(request func(context.Context) error) error {
	if m.err == nil {
		ctx, cancel := context.WithTimeout(context.Background(), tellFor)
		defer cancel()
		if err := request(ctx); err != nil {
			m.err = fmt.Errorf("%w: %w", errNoMember, err)
		}
	}
	return m.err
}

func (m *member) took() { m.taken++ }

func (m *member) committed(string) error {
	if m.confirmed == m.taken {
		return nil
	}
	err := m.tell(func(ctx context.Context) error { return m.feed.Handled(ctx, m.taken, "") })
	if err != nil {
		m.log.Warn("messages were handled and cannot be confirmed, so a member gets them again", "messages", m.taken-m.confirmed, "err", err)
	}
	m.confirmed = m.taken
	return err
}

func (m *member) fail(failure string) {
	_ = m.tell(func(ctx context.Context) error { return m.feed.NoteError(ctx, m.confirmed, "", failure) }) // the next attempt returns it
}

func (m *member) close() {}

// next waits for a line. All is confirmed by then, so the member may leave when ctx ends.
func (m *member) next(ctx context.Context) (api.Line, error) {
	if !m.feed.Ready() {
		defer context.AfterFunc(ctx, m.feed.Close)()
	}
	return m.feed.Next()
}

// attempt counts one at the message at hand, and returns how many all members have begun.
func (m *member) attempt() (count int, err error) {
	err = m.tell(func(ctx context.Context) (err error) {
		count, err = m.feed.Attempt(ctx, m.taken)
		return err
	})
	m.confirmed = m.taken
	return count, err
}

// withdraw takes that back, since the message is not to blame. If that fails, the message has one attempt fewer.
func (m *member) withdraw() { _ = m.tell(m.feed.Withdraw) }

// keepAlive gives signs until the function that it returns is called. It is for the time of a command and its retries. A reader
// whose output is not read gives none, and so loses its share.
func (m *member) keepAlive() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for sleep(ctx, signEvery) == nil {
			_ = m.feed.Handled(ctx, 0, "") // the next request of the member says what is wrong
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

func (m *member) logWork(working bool) {
	if working {
		m.log.Info("working")
	} else {
		m.log.Info("standing by, since other members have the work")
	}
}
