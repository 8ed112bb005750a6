package consumer

import (
	"context"
	"errors"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// A consumer that is stuck in a message does not notice that its feed has ended, as when its peer restarts or has waited too long. The
// mesh would list it as stopped. It must not drop the feed, whose messages may have left the log. So until it opens the next one, a
// second feed stands in under its name, whose messages are thrown away.

// probeEvery is how often a named reader asks whether its peer still knows its feed.
const probeEvery = 5 * time.Second

// openStandIn begins a feed at a position.
type openStandIn func(ctx context.Context, position string) (*api.Feed, error)

// standIn is nil for a reader without a name.
func (c *Consumer) standIn() openStandIn {
	if c.cfg.Name == "" {
		return nil
	}
	client := c.conn.peer.Client
	return func(ctx context.Context, position string) (*api.Feed, error) {
		return client.Subscribe(ctx, node.ListenOptions{Topics: c.cfg.Topics, Name: c.cfg.Name, Position: position, NoTransient: true, Confirms: true})
	}
}

// replaceIfGone reports whether a new stand-in has taken the place of the reporter's feed. It ends with ctx.
func (r *reporter) replaceIfGone(ctx context.Context, open openStandIn) bool {
	probe, cancel := context.WithTimeout(ctx, reportFor)
	defer cancel()
	err := r.feed.Handled(probe, max(r.told.messages, r.before)-r.before, "")
	if refusal, ok := errors.AsType[*api.Refusal](err); !ok || refusal.Status != http.StatusGone {
		return false
	}
	latest := r.latest.Load()
	if latest.position == "" {
		return false // it would begin now, and show no lag
	}
	feed, err := open(ctx, latest.position)
	if err != nil {
		return false // until the next probe
	}
	go discard(feed)
	r.feed = feed
	r.before = latest.messages
	if r.failure != nil && r.failure.messages == latest.messages {
		r.failed.CompareAndSwap(nil, r.failure)
	}
	return true
}

func discard(feed *api.Feed) {
	defer feed.Close()
	for {
		if _, err := feed.Next(); err != nil {
			return
		}
	}
}
