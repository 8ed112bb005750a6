package consumer

import (
	"context"
	"errors"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/moment"
)

// settleSpan resolves relative times, such as --since 1h, with the peer's clock, because the
// messages' timestamps come from that clock. It logs the resulting time range. It runs once, before
// the first subscription.
func (c *Consumer) settleSpan(ctx context.Context) error {
	span := c.cfg.Span
	resumed := c.options.Position != ""
	if resumed {
		span.Since = moment.Time{}
	}
	if span.Since.Relative || span.Until.Relative {
		var ahead time.Duration
		err := c.conn.Retry(ctx, func(peer *api.Client) (err error) {
			ahead, err = peer.ClockAhead(ctx)
			return err
		})
		if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Status < http.StatusInternalServerError {
			c.cfg.Log.Warn("the peer's clock is unknown, so ages count by this machine's; let a proxy pass /healthz", "err", err)
		} else if err != nil {
			return err
		}
		span = span.Corrected(ahead)
	}
	if !span.Since.IsZero() && !span.Since.Equal(c.cutoff) {
		var err error
		if c.cutoff, err = openCutoff(span.Since.Time, c.cfg.Store.Path(), false); err != nil {
			return err
		}
	}
	c.options.Since = span.Since.Time
	c.options.Until = span.Until.Time
	if text := span.String(); text != "" {
		c.cfg.Log.Info("reading " + text)
	}
	return nil
}
