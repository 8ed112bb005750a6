package api

import (
	"context"
	"net/http"
	"time"

	"hearsay/internal/core/send/outbox"
)

const (
	// postFor is the timeout for a publish request while the peer still answers health probes. It is long because the peer
	// may be waiting for neighbors to replicate the message.
	postFor = callFor + outbox.CopiesLimit
	// probeFor is the timeout for one health probe.
	probeFor = 5 * time.Second
)

// whilePeerAnswers returns a context for a publish request, which may wait a long time for
// replication. While the request is slow, it probes the peer's health, and it cancels the context
// only if a probe times out. So a request to a frozen peer still fails after callFor, the usual
// timeout.
func (c *Client) whilePeerAnswers(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	watch := time.AfterFunc(callFor-probeFor, func() {
		for c.answersProbe(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(callFor - probeFor):
			}
		}
		cancel(context.DeadlineExceeded)
	})
	return ctx, func() {
		watch.Stop()
		cancel(nil)
	}
}

// answersProbe sends a health probe, and returns false only if the probe times out. Other errors do not count: a peer that
// is shutting down refuses new connections, but still answers the publish request.
func (c *Client) answersProbe(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeFor)
	defer cancel()
	_, _ = c.do(ctx, http.MethodGet, "/healthz", nil, nil)
	return ctx.Err() == nil
}
