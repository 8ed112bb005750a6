package integration_test

import (
	"fmt"
	"slices"
	"testing"

	"hearsay/integration/internal/manual"
	"hearsay/internal/nightly"
)

// The tutorial's experiment, as it is written.
//
//	checkout ─► peer-1 … peer-3 ─► shipping
//	    └────────────┴────────────────┴──► otel-collector ───► jaeger
func TestManualTracesThroughTwoPrograms(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	const page = "docs/tutorial.md"
	belongs := inExperiment(t, page, programsHeading)
	steps := slices.DeleteFunc(manual.Steps(t, repo, page), func(s manual.Step) bool { return !belongs(s) })
	if len(steps) == 0 {
		t.Fatalf("%s lacks the experiment", page)
	}
	image := peer.image(t) + "-traced"
	t.Cleanup(func() { command{}.always(t, "docker", "image", "rm", "--force", image) })
	r := newPageRun(t, "hearsay-compose-"+run+"-programs")
	t.Cleanup(func() {
		command{}.always(t, "docker", "compose", "--project-name", r.project, "down", "--volumes", "--timeout", "0")
	})
	var trace Trace
	for _, step := range steps {
		if !traceAddress.MatchString(step.Text + "0") {
			r.do(t, step)
			continue
		}
		out, err := r.term.Run(t, step, step.Text)
		must(t, step.Where(), err)
		eventually(t, patience, "one trace through both programs", func() (err error) {
			if trace, err = r.jaeger(t).trace(traceAddress.FindStringSubmatch(out)[1]); err != nil {
				return err
			}
			return reachesShipping(trace)
		})
	}
	must(t, "the experiment's trace", reachesShipping(trace))
	t.Logf("in Jaeger:\n%s", outline(trace))
}

// reachesShipping says what a trace lacks of the tree that the tutorial shows.
func reachesShipping(trace Trace) error {
	var span Span
	for _, name := range []string{"place order", publishSpan, "ship order"} {
		i := slices.IndexFunc(trace.Spans, func(s Span) bool { return s.Name == name && s.parent() == span.SpanID })
		if i < 0 {
			return fmt.Errorf("no span %q beneath %q in %v", name, span.Name, trace)
		}
		span = trace.Spans[i]
	}
	services := map[string]bool{}
	for _, s := range trace.Spans {
		services[s.Service] = true
	}
	if span.Service != "shipping" || span.tag("shop") != "harbor" || !services["checkout"] || len(services) != 5 {
		return fmt.Errorf("want both programs under their names, three peers and the baggage in %v", trace)
	}
	return nil
}
