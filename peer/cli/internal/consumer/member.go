package consumer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// signEvery is how often a member tells its peer that a command still runs: several times within the peer's patience.
	signEvery = 5 * time.Second
	// tellFor bounds one request of a member. It is below that patience.
	tellFor = 10 * time.Second
	// maxLinesAhead is how many lines a member with a command reads beyond the message at hand. When that many wait, it learns of
	// the end of its membership only by its next heartbeat.
	maxLinesAhead = 256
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
	others    int   // how many other members could take over, as of the last failure

	ended context.Context // is canceled when the membership has ended, with errNoMember in its cause
	end   context.CancelCauseFunc
	ahead chan feedLine // the lines that readAhead has read; nil without it
}

// feedLine is a result of Feed.Next.
type feedLine struct {
	api.Line
	err error
}

func newMember(feed *api.Feed, log *slog.Logger) *member {
	m := &member{feed: feed, log: log}
	m.ended, m.end = context.WithCancelCause(context.Background())
	return m
}

// readAhead reads the feed while a command runs, since the end of the feed is the end of the membership.
func (m *member) readAhead() {
	m.ahead = make(chan feedLine, maxLinesAhead)
	go func() {
		defer close(m.ahead)
		for {
			line, err := m.feed.Next()
			if err != nil {
				m.end(fmt.Errorf("%w: %w", errNoMember, err))
			} else if reflect.ValueOf(line).IsZero() { // keep-alives would fill the queue during a long job
				continue
			}
			m.ahead <- feedLine{line, err}
			if err != nil {
				return
			}
		}
	}()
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
	m.others = 0
	_ = m.tell(func(ctx context.Context) (err error) { // the next attempt returns the error
		m.others, err = m.feed.Fail(ctx, m.confirmed, failure)
		return err
	})
}

// close waits for the end of readAhead. The feed must be closed first.
func (m *member) close() {
	if m.ahead != nil {
		for range m.ahead {
		}
	}
	m.end(errNoMember)
}

// ready reports whether next has a line at hand.
func (m *member) ready() bool {
	if m.ahead != nil {
		return len(m.ahead) > 0
	}
	return m.feed.Ready()
}

// next waits for a line. All is confirmed by then, so the member may leave when ctx ends.
func (m *member) next(ctx context.Context) (api.Line, error) {
	if !m.ready() {
		defer context.AfterFunc(ctx, m.feed.Close)()
	}
	if m.ahead == nil {
		return m.feed.Next()
	}
	line := <-m.ahead
	return line.Line, line.err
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
			err := m.feed.Handled(ctx, 0, "")
			if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Status == http.StatusGone {
				m.end(fmt.Errorf("%w: %w", errNoMember, err))
			}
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
