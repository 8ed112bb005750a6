package tracepage

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/watch"
)

// faultWithin is how long a request waits for a fault's trace. The lab writes that trace after the recovery, and at most
// 20 seconds after the fault.
const faultWithin = 25 * time.Second

const noSuchTrace = "this lab has no span of that trace: it was not recorded, is too old, or is another lab's"

// api is the part of Jaeger's HTTP API that the page needs to show, find and compare traces.
type api struct {
	live    *watch.Watch
	lessons *lesson.Library
}

// response is the envelope of every answer of Jaeger's API.
type response[T trace | string] struct {
	Data   []T       `json:"data"`
	Errors []problem `json:"errors,omitempty"`
}

type problem struct {
	Code    int    `json:"code"`
	Message string `json:"msg"`
	TraceID string `json:"traceID,omitempty"`
}

func (a *api) serveTrace(w http.ResponseWriter, r *http.Request) {
	id, err := otlp.ParseTraceID(r.PathValue("id"))
	if err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	source, err := a.sourceOf(r)
	if err != nil {
		refuse(w, http.StatusNotFound, err.Error())
		return
	}
	spans := source.Store().Spans(id)
	if len(spans) == 0 && source == a.live {
		if awaitFault(r.Context(), source, id) != nil {
			refuse(w, http.StatusServiceUnavailable, "the lab writes this trace when the mesh has recovered: reload the page then")
			return
		}
		spans = source.Store().Spans(id)
	}
	if len(spans) == 0 {
		refuse(w, http.StatusNotFound, noSuchTrace)
		return
	}
	answer(w, http.StatusOK, response[trace]{Data: []trace{convert(id, spans)}})
}

// sourceOf returns the watch that has a request's trace: that of a lesson, or that of the lab's peers.
func (a *api) sourceOf(r *http.Request) (*watch.Watch, error) {
	scenario := r.PathValue("scenario")
	if scenario == "" {
		return a.live, nil
	}
	seed, err := strconv.ParseUint(r.PathValue("seed"), 10, 64)
	if err != nil {
		return nil, errors.New("a lesson's seed is a whole number, such as 1")
	}
	// The same seed gives the same run, so this recording has the traces that the lab's page links to.
	recorded, err := a.lessons.Open(r.Context(), scenario, seed)
	if err != nil {
		return nil, err
	}
	return recorded.Watch, nil
}

// awaitFault waits while id is the trace of a fault that is not written yet. So a command can print a fault's link early.
func awaitFault(ctx context.Context, w *watch.Watch, id otlp.TraceID) error {
	ctx, cancel := context.WithTimeout(ctx, faultWithin)
	defer cancel()
	return w.Until(ctx, func(m *watch.Model) bool {
		return !slices.ContainsFunc(m.State().Faults, func(f watch.Fault) bool { return f.Trace == id.String() && !f.Traced })
	})
}

func notImplemented(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusNotImplemented, "the lab only shows, finds and compares traces: for more, name a real Jaeger with --jaeger")
}

func refuse(w http.ResponseWriter, status int, why string) {
	answer(w, status, response[trace]{Errors: []problem{{Code: status, Message: why}}})
}

func answer[T trace | string](w http.ResponseWriter, status int, body response[T]) {
	if body.Data == nil {
		body.Data = []T{} // The page fails on null.
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // it fails only if the browser has gone
}
