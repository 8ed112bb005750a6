package api

import (
	"net/http"
	"slices"
	"time"
)

const (
	// keepAliveEvery is how long a stream stays silent at most. Proxies cut one after 30 or 60 seconds.
	keepAliveEvery = 15 * time.Second
	// maxProxiedPosition is the longest position in a response header that may pass a proxy. nginx answers 502 if all headers
	// together exceed 4 KiB. A longer position is left out.
	maxProxiedPosition = 3 << 10
	// retryAfter is when a browser that found no place for its stream asks again.
	retryAfter = 5 * time.Second
)

// proxied reports whether a request shows signs of a proxy. Unless told otherwise, nginx adds no header, but speaks HTTP/1.0.
func proxied(r *http.Request) bool {
	has := func(name string) bool { return r.Header.Get(name) != "" }
	return !r.ProtoAtLeast(1, 1) || slices.ContainsFunc([]string{"Via", "Forwarded", "X-Forwarded-For", "X-Real-Ip"}, has)
}

// setStreamHeaders sets what a stream needs to pass a proxy. Events have their first position in the body too.
func setStreamHeaders(header http.Header, r *http.Request, position string, events bool) {
	header.Set("Cache-Control", "no-store")
	header.Set("X-Accel-Buffering", "no")
	if len(position) <= maxProxiedPosition || !events && !proxied(r) {
		header.Set("Last-Event-ID", position)
	}
}
