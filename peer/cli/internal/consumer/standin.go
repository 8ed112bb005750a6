package consumer

import (
	"context"
	"errors"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// A consumer that is stuck on a message does not notice when its feed ends, for example after a peer restart or a timeout.
// The mesh would then list the reader as stopped. The consumer must not drop the old feed, because its buffered messages may
// no longer be in the log. So a second feed, the stand-in, keeps the reader's name connected until the consumer opens its
// next feed. The stand-in's messages are discarded.

// probeEvery is how often a named reader asks whether its peer still knows its feed.
const probeEvery = 5 * time.Second

// openStandIn begins a feed at a position.
type openStandIn func(ctx context.Context, position string) (*api.Feed, error)

// standIn returns the function that opens a stand-in feed, or nil for an unnamed reader.
func (c *Consumer) standIn() openStandIn {
	if c.cfg.Name == "" {
		return nil
	}
	client := c.conn.peer.Client
	return func(ctx context.Context, position string) (*api.Feed, error) {
		return client.Subscribe(ctx, node.ListenOptions{Topics: c.cfg.Topics, Name: c.cfg.Name, Position: position, NoTransient: true, Confirms: true})
	}
}

// replaceIfGone opens a stand-in if the peer no longer knows the reporter's feed, and reports whether it did. The stand-in
// ends with ctx.
func (r *reporter) replaceIfGone(ctx context.Context, open openStandIn) bool {
	probe, cancel := context.WithTimeout(ctx, reportFor)
	defer cancel()
	err := r.feed.Handled(probe, max(r.told.messages, r.before)-r.before, "")
	if refusal, ok := errors.AsType[*api.Refusal](err); !ok || refusal.Status != http.StatusGone {
		return false
	}
	latest := r.latest.Load()
	if latest.position == "" {
		return false // a stand-in would start at the end of the log and show no lag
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
