// Package web has what the HTTP API shares with the server that answers while a peer starts: the
// limit of connections, and the rules of browsers.
package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// EventStream is the media type of server-sent events. They are always UTF-8, but Python's requests
// reads a text type without a charset as Latin-1.
const EventStream = "text/event-stream; charset=utf-8"

// FromBrowser tells a browser from a program. A browser says which languages its user reads, where
// a request comes from, or both, and no script in it can leave that out.
func FromBrowser(r *http.Request) bool {
	for _, mark := range []string{"Accept-Language", "Origin", "Sec-Fetch-Site"} {
		if _, there := r.Header[mark]; there {
			return true
		}
	}
	return false
}

// WantsEvents reports whether a request accepts server-sent events.
func WantsEvents(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// FromEventSource reports whether a browser asks for one of the API's streams of events.
func FromEventSource(r *http.Request) bool {
	streams := slices.Contains([]string{"/subscribe", "/messages", "/presence"}, r.URL.Path)
	return streams && r.Method == http.MethodGet && WantsEvents(r) && FromBrowser(r)
}

// AskToReconnect answers an EventSource with a stream that ends immediately, so that it asks again
// after the delay. At any status but 200 it would give up permanently.
func AskToReconnect(w http.ResponseWriter, why string, delay time.Duration) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", EventStream)
	_, _ = fmt.Fprintf(w, ": %s\nretry: %d\n", why, delay.Milliseconds()) // An error means that the client has left.
}
