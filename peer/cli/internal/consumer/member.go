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
	// signEvery is the interval between heartbeats while a command runs. Several fit within the peer's heartbeat timeout.
	signEvery = 5 * time.Second
	// tellFor is the timeout for one request by a member. It is shorter than the peer's heartbeat timeout.
	tellFor = 10 * time.Second
	// maxLinesAhead is how many lines a member with a command reads beyond the current message. When that buffer is full,
	// only the next heartbeat can detect that the membership has ended.
	maxLinesAhead = 256
)

// errNoMember ends the feed when the peer no longer knows the member, or the member cannot reach the peer.
var errNoMember = errors.New("this reader is no longer a member of its consumer group")

// join opens a member's feed. The feed outlives ctx, because closing the feed leaves the group, and the member must first
// acknowledge what it has handled.
func join(ctx context.Context, client *api.Client, options *node.GroupOptions) (*api.Feed, error) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	return client.Join(lasting, *options)
}

// member reports the progress of a feed in a consumer group. It sends acknowledgements immediately, because the peer waits
// for them before it sends more messages.
type member struct {
	feed      *api.Feed
	log       *slog.Logger
	taken     uint64 // messages that were handled or skipped
	confirmed uint64
	err       error // the error of a failed request, which ends the feed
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

// readAhead keeps reading the feed while a command runs. The end of the feed means that the membership has ended.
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

// tell sends a request to the peer, even while the reader is stopping.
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
		m.log.Warn("messages were handled and cannot be acknowledged, so a member gets them again", "messages", m.taken-m.confirmed, "err", err)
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

// ready reports whether next can return a line without blocking.
func (m *member) ready() bool {
	if m.ahead != nil {
		return len(m.ahead) > 0
	}
	return m.feed.Ready()
}

// next waits for a line. All messages are acknowledged at this point, so the member may leave when ctx ends.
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

// attempt counts one attempt at the current message, and returns the total across all members.
func (m *member) attempt() (count int, err error) {
	err = m.tell(func(ctx context.Context) (err error) {
		count, err = m.feed.Attempt(ctx, m.taken)
		return err
	})
	m.confirmed = m.taken
	return count, err
}

// withdraw undoes the last attempt, because the message did not cause the failure. If the request fails, the attempt stays
// counted.
func (m *member) withdraw() { _ = m.tell(m.feed.Withdraw) }

// keepAlive sends heartbeats until stop is called. It runs during a command and its retries. A reader that is blocked on its
// output sends no heartbeats, and so loses its shards.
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
