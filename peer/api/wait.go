package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"hearsay/internal/units"
	"hearsay/peer/node"
)

// waitLineEvery is the interval between progress lines while the reason for waiting stays the same.
const waitLineEvery = time.Second

// waitFunc is Node.WaitCaughtUp or Node.WaitHandedOver.
type waitFunc func(context.Context, node.WaitOptions) error

// waitLine is the response to a wait request, or one of its progress lines.
type waitLine struct {
	node.WaitProgress
	Error string `json:"error,omitempty"` // Error says why the wait ended early.
}

// waitCaughtUp serves GET /wait/caught-up.
func (s *Server) waitCaughtUp(w http.ResponseWriter, r *http.Request) {
	s.wait(w, r, s.node.WaitCaughtUp)
}

// waitHandedOver serves GET /wait/handed-over.
func (s *Server) waitHandedOver(w http.ResponseWriter, r *http.Request) {
	s.wait(w, r, s.node.WaitHandedOver)
}

// wait serves a wait request. It responds when the wait ends, and the HTTP status gives the outcome. With ?progress it
// responds immediately, and the last line gives the outcome.
func (s *Server) wait(w http.ResponseWriter, r *http.Request, wait waitFunc) {
	query, queryErr := strictQuery(r)
	timeout, timeoutErr := waitTimeout(query)
	allowAlone, aloneErr := bareSwitch(query, "alone")
	withProgress, progressErr := bareSwitch(query, "progress")
	if err := cmp.Or(queryErr, timeoutErr, aloneErr, progressErr); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	leave, ok := s.stay(w, r)
	if !ok {
		return
	}
	defer leave()
	ctx := r.Context()
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, fmt.Errorf("not done within %v", timeout))
		defer cancel()
	}
	var report waitReport
	if withProgress {
		report.out = beginLines(w, false)
	}
	err := wait(ctx, node.WaitOptions{AllowAlone: allowAlone, Progress: report.note})
	last := waitLine{WaitProgress: report.last}
	code := http.StatusOK
	if err != nil {
		last.Error = err.Error()
		code = http.StatusServiceUnavailable
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			code = http.StatusGatewayTimeout
		}
	}
	if withProgress {
		writeLine(report.out, last)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	answer(w, code, last)
}

// waitTimeout returns the timeout parameter of query, or zero if there is none.
func waitTimeout(query url.Values) (time.Duration, error) {
	if !query.Has("timeout") {
		return 0, nil
	}
	timeout, err := units.ParseDuration(query.Get("timeout"))
	if err != nil || timeout <= 0 {
		return 0, fmt.Errorf("timeout is %.64q; it must be a time above 0, such as 10m", query.Get("timeout"))
	}
	return timeout, nil
}

// waitReport stores the latest progress of a wait, and writes progress lines at a limited rate.
type waitReport struct {
	out     *lineWriter // nil if the client wants no progress
	last    node.WaitProgress
	written time.Time
}

func (r *waitReport) note(progress node.WaitProgress) {
	due := progress.Cause != r.last.Cause || time.Since(r.written) >= waitLineEvery
	r.last = progress
	if r.out == nil || progress.Done || !due {
		return
	}
	r.written = time.Now()
	writeLine(r.out, waitLine{WaitProgress: progress})
	r.out.flush() // Errors are ignored, because a disconnect cancels the request's context.
}
