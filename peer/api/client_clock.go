package api

import (
	"context"
	"time"
)

// timeHeader is the header that carries the peer's current time in a response from /healthz.
const timeHeader = "Hearsay-Time"

// ClockAhead estimates how far the peer's clock is ahead of this machine's. The round trip of the
// request makes the measurement a range, and ClockAhead returns the value in that range that is
// closest to zero. The result is negative if the peer's clock is behind, and 0 if the clocks may
// agree.
func (c *Client) ClockAhead(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, callFor)
	defer cancel()
	asked := time.Now()
	resp, err := c.get(ctx, "/healthz", nil)
	if err != nil {
		return 0, err
	}
	answered := time.Now()
	_ = resp.Body.Close() // Closing a response body cannot lose data.
	theirs, err := time.Parse(time.RFC3339Nano, resp.Header.Get(timeHeader))
	if err != nil { // A proxy may have dropped the header.
		return 0, nil
	}
	return min(max(0, theirs.Sub(answered)), theirs.Sub(asked)), nil
}
