package integration_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/integration/internal/manual"
	"hearsay/internal/nightly"
)

const (
	handlerHeading  = ". Follow a trace into a failing handler\n"
	programsHeading = ". Trace your own programs\n"
	execSpan        = "exec mesh"
	syncSpan        = "sync disk"
)

// inExperiment tells the steps under a heading from the others of a page. Such an experiment has a stack of its own.
func inExperiment(t *testing.T, page, heading string) func(manual.Step) bool {
	t.Helper()
	source, err := os.ReadFile(filepath.Join(repo, page))
	must(t, "read the page", err)
	before, rest, found := strings.Cut(string(source), heading)
	section, _, _ := strings.Cut(rest, "\n## ")
	first := 1 + strings.Count(before, "\n")
	last := first + strings.Count(section, "\n")
	return func(s manual.Step) bool { return found && first < s.Line && s.Line <= last }
}

// The tutorial's experiment, as it is written. Then a peer restarts, and stays one service.
//
//	"paid" ─► peer-1 … peer-3 ─► handler, which fails ─► "no paper"
//	                └────────────────┴──► otel-collector ───► jaeger
func TestManualTracesIntoAHandler(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	const page = "docs/tutorial.md"
	belongs := inExperiment(t, page, handlerHeading)
	steps := slices.DeleteFunc(manual.Steps(t, repo, page), func(s manual.Step) bool { return !belongs(s) })
	if len(steps) == 0 {
		t.Fatalf("%s lacks the experiment", page)
	}
	image := peer.image(t) + "-shell"
	t.Cleanup(func() { command{}.always(t, "docker", "image", "rm", "--force", image) })
	r := newPageRun(t, "hearsay-compose-"+run+"-handler")
	t.Cleanup(func() {
		command{}.always(t, "docker", "compose", "--project-name", r.project, "down", "--volumes", "--timeout", "0")
	})
	var id string
	for _, step := range steps[:len(steps)-1] {
		if !traceAddress.MatchString(step.Text + "0") {
			r.do(t, step)
			continue
		}
		out, err := r.term.Run(t, step, step.Text)
		must(t, step.Where(), err)
		id = traceAddress.FindStringSubmatch(out)[1]
	}
	j := r.jaeger(t)
	var trace Trace
	eventually(t, patience, "one trace from the publisher into the handler", func() (err error) {
		if trace, err = j.trace(id); err != nil {
			return err
		}
		return reachesHandler(trace)
	})
	t.Logf("in Jaeger:\n%s", outline(trace))

	command{}.must(t, "docker", "restart", runningReplicas(t, r.project)[0].id)
	eventually(t, patience, "both runs of peer-1 in one service", func() error { return hasTwoRuns(j, "peer-1") })
	r.do(t, steps[len(steps)-1])
}

// reachesHandler says what a trace lacks of the tree that the tutorial shows.
func reachesHandler(trace Trace) error {
	find := func(name, parent string, tags ...string) (found []Span) {
		for _, s := range trace.Spans {
			lacks := func(tag string) bool {
				key, value, _ := strings.Cut(tag, "=")
				return s.tag(key) != value
			}
			if s.Name == name && (parent == "any" || s.parent() == parent) && !slices.ContainsFunc(tags, lacks) {
				found = append(found, s)
			}
		}
		return found
	}
	order := []string{"messaging.destination.name=orders/17", "hearsay.kept=true", "messaging.message.body.size=4"}
	roots := find(publishSpan, "", order...)
	if len(roots) != 1 || len(find(syncSpan, roots[0].SpanID)) != 1 {
		return fmt.Errorf("no publication with a sync in %v", trace)
	}
	if hops := find(processSpan, "any", append(order, "hearsay.outcome=delivered")...); len(hops) != 2 {
		return fmt.Errorf("%d deliveries in %v", len(hops), trace)
	}
	for _, tags := range [][]string{{"hearsay.attempt=1", "hearsay.given_up="}, {"hearsay.attempt=2", "hearsay.given_up=true"}} {
		attempts := find(execSpan, roots[0].SpanID, append(tags, "error=true", "process.exit.code=3")...)
		if len(attempts) != 1 || attempts[0].Service != "handler-listen" || len(find(publishSpan, attempts[0].SpanID)) != 1 {
			return fmt.Errorf("no failure with %q and a publication beneath it in %v", tags, trace)
		}
	}
	return nil
}

func hasTwoRuns(j jaeger, service string) error {
	traces, err := j.find(query{service: service}, 200)
	if err != nil {
		return err
	}
	runs := map[string]bool{}
	for _, trace := range traces {
		for _, process := range trace.Processes {
			if process.ServiceName == service {
				runs[Span{Tags: process.Tags}.tag("service.instance.id")] = true
			}
		}
	}
	if len(runs) != 2 {
		return fmt.Errorf("it has the runs %v", runs)
	}
	return nil
}
