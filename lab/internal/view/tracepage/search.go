package tracepage

import (
	"context"
	"iter"
	"maps"
	"net/http"
	"slices"

	"hearsay/lab/internal/kit/otlp"
)

// maxFoundSpans ends a search early, whatever its limit. The page loads every span of every result,
// and this many are about 30 MB.
const maxFoundSpans = 20_000

// withStore passes the store that has a request's traces to a handler.
func (a *api) withStore(serve func(http.ResponseWriter, *http.Request, *otlp.Store)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		source, err := a.sourceOf(r)
		if err != nil {
			refuse(w, http.StatusNotFound, err.Error())
			return
		}
		serve(w, r, source.Store())
	}
}

// newestFirst decodes one trace at a time, until ctx ends. The store is small enough to need no index.
func newestFirst(ctx context.Context, store *otlp.Store) iter.Seq[trace] {
	return func(yield func(trace) bool) {
		for _, id := range slices.Backward(store.IDs()) {
			if ctx.Err() != nil || !yield(convert(id, store.Spans(id))) {
				return
			}
		}
	}
}

func serveServices(w http.ResponseWriter, r *http.Request, store *otlp.Store) {
	names := map[string]bool{}
	for t := range newestFirst(r.Context(), store) {
		for _, p := range t.Processes {
			names[p.ServiceName] = true
		}
	}
	answer(w, http.StatusOK, response[string]{Data: slices.Sorted(maps.Keys(names))})
}

func serveOperations(w http.ResponseWriter, r *http.Request, store *otlp.Store) {
	service := r.PathValue("service")
	names := map[string]bool{}
	for t := range newestFirst(r.Context(), store) {
		for _, s := range t.Spans {
			if t.Processes[s.ProcessID].ServiceName == service {
				names[s.OperationName] = true
			}
		}
	}
	answer(w, http.StatusOK, response[string]{Data: slices.Sorted(maps.Keys(names))})
}

// serveSearch answers the search form, or a comparison's request for traces by their IDs.
func serveSearch(w http.ResponseWriter, r *http.Request, store *otlp.Store) {
	form := r.URL.Query()
	if form.Has("traceID") {
		answer(w, http.StatusOK, lookUp(store, form["traceID"]))
		return
	}
	q, err := parseQuery(form)
	if err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	if lookback := form.Get("lookback"); lookback != "" && lookback != "custom" {
		q.lookBackFrom(newestStart(r.Context(), store))
	}
	var found response[trace]
	spans := 0
	for t := range newestFirst(r.Context(), store) {
		if !q.matches(t) {
			continue
		}
		found.Data = append(found.Data, t)
		spans += len(t.Spans)
		if uint64(len(found.Data)) == q.limit || spans >= maxFoundSpans {
			break
		}
	}
	answer(w, http.StatusOK, found)
}

// newestStart returns when a span of the newest trace started, in Unix microseconds.
func newestStart(ctx context.Context, store *otlp.Store) uint64 {
	for t := range newestFirst(ctx, store) {
		if len(t.Spans) > 0 {
			return t.Spans[0].StartTime
		}
	}
	return 0
}

// lookUp returns each of the traces once, or the reason why it is missing.
func lookUp(store *otlp.Store, ids []string) (found response[trace]) {
	seen := map[otlp.TraceID]bool{}
	for _, text := range ids {
		id, err := otlp.ParseTraceID(text)
		if err != nil {
			found.Errors = append(found.Errors, problem{http.StatusBadRequest, err.Error(), text})
			continue
		}
		if seen[id] {
			continue
		}
		seen[id] = true
		if spans := store.Spans(id); len(spans) > 0 {
			found.Data = append(found.Data, convert(id, spans))
		} else {
			found.Errors = append(found.Errors, problem{http.StatusNotFound, noSuchTrace, text})
		}
	}
	return found
}
