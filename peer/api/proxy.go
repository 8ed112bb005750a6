package api

import (
	"net/http"
	"slices"
	"time"
)

const (
	// keepAliveEvery is the interval between keep-alives on an idle stream. Proxies close idle streams after 30 or 60
	// seconds.
	keepAliveEvery = 15 * time.Second
	// maxProxiedPosition is the longest position in a response header that may pass a proxy. nginx answers 502 if all headers
	// together exceed 4 KiB. A longer position is left out.
	maxProxiedPosition = 3 << 10
	// retryAfter is how long a browser waits before it reconnects when all stream slots were in use.
	retryAfter = 5 * time.Second
)

// proxied reports whether a request shows signs of a proxy. Unless told otherwise, nginx adds no header, but speaks HTTP/1.0.
func proxied(r *http.Request) bool {
	has := func(name string) bool { return r.Header.Get(name) != "" }
	return !r.ProtoAtLeast(1, 1) || slices.ContainsFunc([]string{"Via", "Forwarded", "X-Forwarded-For", "X-Real-Ip"}, has)
}

// setStreamHeaders sets the response headers that stop proxies from caching or buffering a stream.
// It also sends the start position as Last-Event-ID. It omits a position that is too long for a
// proxy if the request came through one, or if the stream uses server-sent events, whose body has
// the position anyway.
func setStreamHeaders(header http.Header, r *http.Request, position string, events bool) {
	header.Set("Cache-Control", "no-store")
	header.Set("X-Accel-Buffering", "no")
	if len(position) <= maxProxiedPosition || !events && !proxied(r) {
		header.Set("Last-Event-ID", position)
	}
}
