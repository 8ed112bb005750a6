package api

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"strconv"
	"time"
)

// These limits are for the responses of GET /status and GET /metrics, which take up to 2 MiB each.
const (
	// maxBuilding limits the reports of each kind that are being built. A further request waits, but
	// never for another client's network.
	maxBuilding = 8
	// maxReportMemory limits the reports that are being sent. See memory for what happens at the limit.
	maxReportMemory = 16 << 20
)

// report is a response that is built in memory before it is sent.
type report struct {
	http.ResponseWriter
	code int
	body bytes.Buffer
}

func (r *report) WriteHeader(code int)        { r.code = code }
func (r *report) Write(p []byte) (int, error) { return r.body.Write(p) }

// limitReports bounds the memory for the large reports.
func limitReports(next http.Handler, log *slog.Logger) http.Handler {
	const warning = "requests for /status and /metrics wait, and slow ones are cut off, since too many are being answered: ask less often"
	unsent := &memory{limit: maxReportMemory, log: log, warning: warning}
	building := map[string]chan struct{}{"/status": make(chan struct{}, maxBuilding), "/metrics": make(chan struct{}, maxBuilding)}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		slots := building[r.URL.Path]
		if slots == nil {
			next.ServeHTTP(w, r)
			return
		}
		built := &report{ResponseWriter: w, code: http.StatusOK}
		c, err := built.build(r, next, slots, unsent)
		if err != nil {
			w.Header().Del("Content-Encoding")
			fail(w, http.StatusServiceUnavailable, err.Error()+"; try again later")
			return
		}
		defer c.close()
		_ = c.transfer(built.send) // An eviction has already cut the connection.
	})
}

// build runs the handler once a slot is free, and returns the claim on the report's memory.
func (r *report) build(request *http.Request, handler http.Handler, slots chan struct{}, m *memory) (*claim, error) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-request.Context().Done():
		return nil, context.Cause(request.Context())
	}
	handler.ServeHTTP(r, request)
	r.allowWrites(writeFor)
	c := m.open(r.body.Cap(), func() { r.allowWrites(0) })
	if err := c.take(request.Context(), r.body.Cap()); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (r *report) allowWrites(within time.Duration) {
	// Every server of this package supports deadlines.
	_ = http.NewResponseController(r.ResponseWriter).SetWriteDeadline(time.Now().Add(within))
}

// send ignores errors. The length lets a client notice a report that was cut off.
func (r *report) send() {
	r.Header().Set("Content-Length", strconv.Itoa(r.body.Len()))
	r.ResponseWriter.WriteHeader(r.code)
	_, _ = r.ResponseWriter.Write(r.body.Bytes())
}
