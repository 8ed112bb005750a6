package integration_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// payloadTag has the start of a message.
const payloadTag = "hearsay.payload"

// awaitTitle waits until a trace has that title, above a publication and a hop at that many peers.
func awaitTitle(t *testing.T, j jaeger, id, title string, peers int) (trace Trace) {
	t.Helper()
	eventually(t, patience, "a trace with the title "+title, func() (err error) {
		if trace, err = j.trace(id); err != nil {
			return err
		}
		var roots []string
		services := map[string]bool{}
		byID := spansByID(trace)
		for _, s := range trace.Spans {
			services[s.Service] = true
			if _, ok := byID[s.parent()]; !ok {
				roots = append(roots, s.Name)
			}
		}
		if !slices.Equal(roots, []string{title}) || len(services) != peers {
			return fmt.Errorf("%d peers, beneath %q, in %v", len(services), roots, trace)
		}
		return nil
	})
	return trace
}

// awaitFound waits until a search among one service's spans finds a trace by one tag.
func awaitFound(t *testing.T, j jaeger, service, key, value string) (id string) {
	t.Helper()
	form := url.Values{"service": {service}, "tags": {fmt.Sprintf("{%q:%q}", key, value)}}
	eventually(t, patience, "a search for "+form.Get("tags"), func() error {
		found, err := j.get("/api/traces?" + form.Encode())
		if err == nil && len(found) == 0 {
			return fmt.Errorf("%s has no such span", service)
		}
		if err == nil {
			id = found[0].TraceID
		}
		return err
	})
	return id
}

// withoutTitle returns a message's trace without the span of its title, and that span's ID if any.
func withoutTitle(t Trace) (rest Trace, title string) {
	rest.TraceID = t.TraceID
	for _, s := range t.Spans {
		if title == "" && s.parent() == "" && strings.HasPrefix(s.Name, `send "`) {
			title = s.SpanID
		} else {
			rest.Spans = append(rest.Spans, s)
		}
	}
	return rest, title
}
