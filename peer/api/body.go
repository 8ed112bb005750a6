package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

const (
	// maxSlowBodies limits the requests whose body has kept the peer waiting for more than requestFor
	// in all. Together with maxStreams it leaves connections for short calls. A further one gets 503.
	maxSlowBodies = maxClients / 4
	// chunkStep limits one read of a chunked body. net/http waits for as much of a chunk as fits into
	// the buffer, so a large chunk on a slow network would look like a stall.
	chunkStep = 4 << 10
)

var (
	errBody       = errors.New("the body cannot be read")
	errStalled    = fmt.Errorf("it has stalled for %v; send it without such a pause, or in several requests", requestFor)
	errSlowBodies = fmt.Errorf("%d clients are already sending slow bodies, which is the limit; try again later", maxSlowBodies)
)

// watchBodies lets a request's body take any time, as long as it does not stall.
func watchBodies(next http.Handler) http.Handler {
	slots := make(chan struct{}, maxSlowBodies)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := &watchedBody{ReadCloser: r.Body, conn: http.NewResponseController(w), chunked: r.ContentLength < 0, slots: slots}
		defer body.release()
		watched := *r // net/http inspects the body of its own request after the handler.
		watched.Body = body
		next.ServeHTTP(w, &watched)
	})
}

// watchedBody gives each read of a request's body its own deadline.
type watchedBody struct {
	io.ReadCloser
	conn    *http.ResponseController
	chunked bool
	slots   chan struct{} // slots has a token for each slow body of the server.
	hasSlot bool
	waited  time.Duration // waited is the total time spent in reads.
	err     error         // err is the error that ended the body.
}

func (b *watchedBody) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	if b.chunked {
		p = p[:min(len(p), chunkStep)]
	}
	began := time.Now()
	_ = b.conn.SetReadDeadline(began.Add(requestFor)) // Every server of this package supports deadlines.
	n, b.err = b.ReadCloser.Read(p)
	b.waited += time.Since(began)
	switch {
	case errors.Is(b.err, io.EOF):
		// If the deadline expired now, it would cancel the request's context.
		_ = b.conn.SetReadDeadline(time.Time{})
	case errors.Is(b.err, os.ErrDeadlineExceeded):
		b.err = errStalled
	case b.err == nil && b.waited > requestFor && !b.hasSlot:
		b.err = b.takeSlot()
	}
	return n, b.err
}

func (b *watchedBody) takeSlot() error {
	select {
	case b.slots <- struct{}{}:
		b.hasSlot = true
		return nil
	default:
		return errSlowBodies
	}
}

func (b *watchedBody) release() {
	if b.hasSlot {
		<-b.slots
	}
}

// bodyStatus returns the status code for an error from reading a body.
func bodyStatus(err error) int {
	switch {
	case errors.Is(err, errStalled):
		return http.StatusRequestTimeout
	case errors.Is(err, errSlowBodies):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}

func failBody(w http.ResponseWriter, err error) {
	fail(w, bodyStatus(err), fmt.Sprintf("%v: %v", errBody, err))
}

// refuseEarly sends a whole 503 while the body is still arriving, and then drains the body. So a
// slow client learns of the refusal immediately, and can stop.
func refuseEarly(w http.ResponseWriter, body io.Reader, text string) {
	rc := http.NewResponseController(w)
	_ = rc.EnableFullDuplex() // Every server of this package supports that.
	w.Header().Set("Connection", "close")
	refusal := &report{ResponseWriter: w}
	fail(refusal, http.StatusServiceUnavailable, text)
	refusal.allowWrites(requestFor)
	refusal.send()
	_ = rc.Flush() // An error means that the client has left.
	drain(body)
}

// drain discards the rest of a body, and gives up after requestFor. Otherwise a client that is
// still writing would get a TCP reset instead of the response.
func drain(body io.Reader) {
	buffer := make([]byte, chunkStep)
	for began := time.Now(); time.Since(began) < requestFor; {
		if _, err := body.Read(buffer); err != nil {
			return
		}
	}
}
