package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// newRequest returns a request for a path of the peer's API, which continues the trace of ctx. Its
// error does not quote the URL, which may have a password for a reverse proxy.
func (c *Client) newRequest(ctx context.Context, method, path string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if _, malformed := errors.AsType[*url.Error](err); malformed {
		return nil, fmt.Errorf("%s is not the address of a peer's API: write --via (PEER_VIA) as HOST:PORT, "+
			"or as a URL whose user and password are percent-encoded", c.where())
	}
	if err != nil {
		return nil, err
	}
	setTraceHeaders(ctx, req.Header)
	return req, nil
}
