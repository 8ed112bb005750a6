package integration_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// awaitFaultTrace waits until Jaeger has the trace whose address a text names, and wants it to tell of the loss of a peer:
// a title with its name, the fault, each of its neighbors that noticed, under that neighbor's service, and the moment at which
// the mesh was whole.
func awaitFaultTrace(t *testing.T, j jaeger, text, fault, lost string, neighbors ...string) {
	t.Helper()
	found := regexp.MustCompile(`/trace/([0-9a-f]{32})`).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("%q has no address of a trace", text)
	}
	want := map[string]string{"the mesh is whole": "lab"} // the service of each step
	for _, name := range neighbors {
		want[name+" lost "+lost] = name
	}
	eventually(t, patience, "the fault's trace in Jaeger", func() error {
		trace, err := j.trace(found[1])
		if err != nil {
			return err
		}
		t.Log(trace)
		title := slices.IndexFunc(trace.Spans, func(s Span) bool { return strings.HasPrefix(s.Name, lost+" ") && s.parent() == "" })
		root := slices.IndexFunc(trace.Spans, func(s Span) bool { return s.Name == "fault "+fault })
		if title < 0 || root < 0 || trace.Spans[root].parent() != trace.Spans[title].SpanID {
			return fmt.Errorf("no fault %s is beneath a title with %s in %v", fault, lost, trace)
		}
		for name, service := range want {
			step := slices.IndexFunc(trace.Spans, func(s Span) bool { return s.Name == name && s.Service == service })
			if step < 0 || trace.Spans[step].parent() != trace.Spans[root].SpanID {
				return fmt.Errorf("no %q of %s is beneath the fault in %v", name, service, trace)
			}
		}
		return nil
	})
}

// awaitLogLine waits until a log has a line with that text, and returns the last such line.
func awaitLogLine(t *testing.T, log func() string, text string) (found string) {
	t.Helper()
	eventually(t, patience, fmt.Sprintf("the log has %q", text), func() error {
		all := log()
		for line := range strings.Lines(all) {
			if strings.Contains(line, text) {
				found = line
			}
		}
		if found == "" {
			return fmt.Errorf("it has:\n%s", all)
		}
		return nil
	})
	return found
}
