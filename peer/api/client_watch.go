package api

import (
	"context"
	"net/http"
	"time"

	"hearsay/internal/outbox"
)

const (
	// postFor is how long a publication may take while its peer answers other requests: it may be waiting for copies.
	postFor = callFor + outbox.CopiesLimit
	// probeFor is how long the peer has for such an answer.
	probeFor = 5 * time.Second
)

// whilePeerAnswers returns the context of a publication. It ends after callFor at a peer that hangs, like any other call.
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

// answersProbe is false only if the peer is silent. One that stops refuses new connections, and still answers the publication.
func (c *Client) answersProbe(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeFor)
	defer cancel()
	_, _ = c.do(ctx, http.MethodGet, "/healthz", nil, nil)
	return ctx.Err() == nil
}
