package api

import (
	"context"
	"net/http"
	"time"
)

// timeHeader has the peer's clock in an answer of /healthz.
const timeHeader = "Hearsay-Time"

// ClockAhead returns how far the peer's clock is ahead of this machine's, at least. It is 0 if the two may agree.
func (c *Client) ClockAhead(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, callFor)
	defer cancel()
	asked := time.Now()
	resp, err := c.get(ctx, "/healthz", nil)
	if err != nil {
		return 0, err
	}
	answered := time.Now()
	_ = resp.Body.Close() // nothing was written
	earliest, err := time.Parse(time.RFC3339Nano, resp.Header.Get(timeHeader))
	latest := earliest
	if err != nil { // a peer before release 0.6.0
		if earliest, err = http.ParseTime(resp.Header.Get("Date")); err != nil {
			return 0, nil
		}
		latest = earliest.Add(time.Second)
	}
	return min(max(0, earliest.Sub(answered)), latest.Sub(asked)), nil
}
