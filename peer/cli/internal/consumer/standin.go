package consumer

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// A consumer that is stuck on one message does not read its subscription (feed). So it does not
// notice when the feed ends, for example because the peer has restarted. `hearsay readers` would
// then show the consumer as stopped.
//
// The consumer cannot simply reconnect, because the messages that the old feed has buffered may no
// longer be in the peer's log. Instead, a second feed, the stand-in, is opened under the same name,
// and its messages are discarded. It keeps the consumer listed as connected until the consumer
// opens its next real feed.

// probeEvery is how often a consumer with --name checks that the peer still has its subscription.
const probeEvery = 5 * time.Second

// openStandIn opens a placeholder subscription at position. Its only purpose is to keep a busy
// consumer listed as connected.
type openStandIn func(ctx context.Context, position string) (*api.Feed, error)

// standIn returns a function that opens a placeholder subscription under the consumer's name. It
// returns nil without --name, because such a consumer is not listed by `hearsay readers`.
func (c *Consumer) standIn() openStandIn {
	if c.cfg.Name == "" {
		return nil
	}
	client := c.conn.Client()
	return func(ctx context.Context, position string) (*api.Feed, error) {
		return client.Subscribe(ctx, node.ListenOptions{Topics: c.cfg.Topics, Name: c.cfg.Name, Position: position, NoTransient: true, Confirms: true})
	}
}

// replaceIfGone checks whether the peer has dropped the subscription r.feed. If so, it opens a
// placeholder subscription, so that the consumer stays listed as connected and can still report its
// progress. It reports whether it did that. The placeholder ends with ctx.
func (r *reporter) replaceIfGone(ctx context.Context, open openStandIn) bool {
	probe, cancel := context.WithTimeout(ctx, reportFor)
	defer cancel()
	err := r.feed.Handled(probe, r.countInFeed(r.told.messages), "")
	if refusal, ok := errors.AsType[*api.Refusal](err); !ok || refusal.Status != http.StatusGone {
		return false
	}
	latest := r.latest.Load()
	if latest.position == "" {
		return false // without a position, the new subscription would start at the end of the log and show no lag
	}
	feed, err := open(ctx, latest.position)
	if err != nil {
		return false // the next probe tries again
	}
	r.surplus = new(atomic.Uint64)
	go discard(feed, r.surplus)
	r.feed = feed
	r.before = latest.messages
	if r.failure != nil && r.failure.messages == latest.messages {
		r.failed.CompareAndSwap(nil, r.failure)
	}
	return true
}

// tellLast stores the last progress if the peer has forgotten the subscription, as it does soon
// after the end of a read with --until. A subscription stores its start.
func (r *reporter) tellLast(open openStandIn) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*reportFor)
	defer cancel()
	r.replaceIfGone(ctx, open)
}

// countInFeed converts the consumer's count of messages to one for r.feed. A placeholder has other
// messages than the consumer. It must never seem to have handled them all, because the peer would
// then store the placeholder's position as the consumer's.
func (r *reporter) countInFeed(messages uint64) uint64 {
	if r.surplus == nil {
		return messages
	}
	return min(max(messages, r.before)-r.before, max(r.surplus.Load(), 1)-1)
}

func discard(feed *api.Feed, received *atomic.Uint64) {
	defer feed.Close()
	for line, err := feed.Next(); err == nil; line, err = feed.Next() {
		if line.ID != "" {
			received.Add(1)
		}
	}
}
