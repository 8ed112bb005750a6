package api

import (
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// Tools such as nc -N and socat close their sending side after a request, and then read the
// response. net/http cancels the request, because it sees the same end of input as from a client
// that has left. Only the timing differs: a half-close directly follows the request, while a client
// that gives up has waited first. The latter must still cancel, or its retry would be a duplicate.
const (
	// halfCloseWithin is how soon after a request the end of input counts as a half-close. It allows
	// for a busy machine, and is below usual timeouts.
	halfCloseWithin = 250 * time.Millisecond
	// halfClosedFor is how long such a request continues, since its client may have left after all.
	// It covers the longest publish.
	halfClosedFor = postFor
	// maxHalfClosed limits such requests, for the same reason. A further one is canceled.
	maxHalfClosed = maxStreams / 4
)

// allowHalfClose lets a request with a finite response continue after a half-close.
func allowHalfClose(next http.Handler) http.Handler {
	slots := make(chan struct{}, maxHalfClosed)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if endsWithClient(r) {
			next.ServeHTTP(w, r)
			return
		}
		ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
		defer cancel()
		body := &timedBody{ReadCloser: r.Body, began: time.Now()}
		stop := context.AfterFunc(r.Context(), func() {
			if body.wasJustRead() {
				linger(ctx, slots)
			}
			cancel()
		})
		defer stop()
		detached := r.WithContext(ctx)
		detached.Body = body
		next.ServeHTTP(w, detached)
	})
}

// endsWithClient reports whether a request lasts until its client leaves. The peer must notice that
// immediately, for example to release a name.
func endsWithClient(r *http.Request) bool {
	switch r.URL.Path {
	case "/messages", "/subscribe":
		query := r.URL.Query()
		// A named reader that has left must not stay listed as connected.
		finite := query.Get("until") == "now" || query.Has("until") && !query.Has("name")
		return r.Method == http.MethodGet && !finite
	case "/presence":
		watching, _ := bareSwitch(r.URL.Query(), "watch") // The handler reports an error.
		return watching || r.Method == http.MethodPost
	}
	return false
}

// linger waits for the end of a request, within the limits for half-closed ones.
func linger(request context.Context, slots chan struct{}) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	default:
		return
	}
	select {
	case <-request.Done():
	case <-time.After(halfClosedFor):
	}
}

// timedBody records when a request's body was last read.
type timedBody struct {
	io.ReadCloser
	began    time.Time
	reading  atomic.Bool  // net/http may notice the end of input before the last Read has returned.
	lastRead atomic.Int64 // lastRead is a time.Duration since began.
}

func (b *timedBody) Read(p []byte) (int, error) {
	b.reading.Store(true)
	defer b.reading.Store(false)
	n, err := b.ReadCloser.Read(p)
	b.lastRead.Store(int64(time.Since(b.began)))
	return n, err
}

func (b *timedBody) wasJustRead() bool {
	return b.reading.Load() || time.Since(b.began)-time.Duration(b.lastRead.Load()) < halfCloseWithin
}
