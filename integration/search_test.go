package integration_test

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/lab/labtest"
)

// cutFor is longer than any exporter tries by itself.
const cutFor = 20 * time.Second

// A peer of the compose stack is disconnected, publishes, and comes back. Its spans have waited, the lab tells the true
// time, and every search in docs/tracing.md finds what it promises.
//
//	peer-1 … peer-6 ───► otel-collector ─┬─► jaeger
//	      ╳                              └─► lab
//	   one peer
func TestSearches(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	s := startStack(t, "search", 6)
	// This one has dialled the most links, so it has some to repair.
	cut := slices.MaxFunc(s.peers, func(a, b replica) int { return a.status.Slots.Out - b.status.Slots.Out })
	network := s.project + "_default"
	s.docker.must(t, "docker", "network", "disconnect", network, cut.id)
	sent := s.send(cut, "from behind the cut")
	time.Sleep(cutFor)
	s.docker.must(t, "docker", "network", "connect", "--alias", "peer", network, cut.id)
	trace := s.awaitWhole(sent.TraceID)

	s.docker.must(t, "docker", "exec", cut.id, "/peer", "send", "--title", "hello")

	eventually(t, patience, "the lab knows how long the message took", func() error {
		var a labtest.Account
		if err := s.lab.get("/api/explain?message="+url.QueryEscape(sent.ID), &a); err != nil {
			return err
		}
		if a.TookMS >= 0 && a.TookMS < float64(cutFor.Milliseconds()) {
			t.Fatalf("the lab invents a time:\n%v", &a)
		}
		if a.Heard != 5 || a.Note != "" {
			return errors.New(a.String())
		}
		return nil
	})

	lasts := func(key string, least time.Duration) func(Span) bool {
		return func(s Span) bool {
			ms, err := strconv.ParseFloat(s.tag(key), 64)
			return err == nil && ms >= float64(least.Milliseconds())
		}
	}
	late := lasts("hearsay.delay_ms", cutFor-time.Second)
	silent := lasts("hearsay.silent_ms", 2*time.Second)
	named := func(name string) func(Span) bool { return func(s Span) bool { return s.Name == name } }
	// What the results of each search must hold: a span for each of these.
	promises := map[string][]func(Span) bool{
		"One message": {func(s Span) bool { return s.TraceID == trace.TraceID && s.Name == publishSpan }},
		"A message by its text. Jaeger compares the whole tag": {named(`send "hello"`)},
		"What people sent through one peer":                    {named(`send "hello"`)},
		"Late deliveries":                                      {func(s Span) bool { return s.TraceID == trace.TraceID && late(s) }},
		"Failed dials":                                         {func(s Span) bool { return s.Name == "dial" && s.tag("error") == "true" && s.tag("error.type") != "" }},
		"Everything that one peer did": {
			func(s Span) bool { return s.Service == cut.service() && s.Name == publishSpan },
			func(s Span) bool { return s.Service == cut.service() && s.Name == "dial" },
			func(s Span) bool { return s.Service == cut.service() && s.Name == "heal" },
		},
		"Another peer's spans that involve that peer": {func(s Span) bool { return s.Service != cut.service() && s.tag("hearsay.peer") == cut.instance() }},
		"Recovery after a fault":                      {func(s Span) bool { return s.Name == "heal" && silent(s) && s.tag("hearsay.explanation") != "" }},
		"A recovery that had to wait for the network": {
			func(s Span) bool { return s.Name == "heal" && s.Duration >= cutFor.Microseconds() },
		},
		"How two peers discovered each other":    {named("discover"), named("dial"), named("accept")},
		"What a new link requested and received": {func(s Span) bool { return s.Name == "catch-up" && s.tag("hearsay.got") == "1" }},
	}
	searches := documentedSearches(t)
	if len(searches) != len(promises) {
		t.Errorf("the manual has %d searches, and this test knows %d", len(searches), len(promises))
	}
	for title, row := range searches {
		if promises[title] == nil {
			t.Errorf("this test does not know what the search %q must find", title)
		}
		eventually(t, patience, title, func() error {
			// The manual's neighbor is any of the others.
			var errs []error
			for _, neighbor := range s.peers {
				if neighbor.id == cut.id {
					continue
				}
				fill := strings.NewReplacer("peer-3-1556", cut.instance(), "peer-3", cut.service(), "peer-1", neighbor.service(), "=ID", "="+sent.ID).Replace
				err := s.jaeger.finds(query{fill(row.service), row.operation, fill(row.tag)}, promises[title])
				if err == nil {
					return nil
				}
				errs = append(errs, err)
			}
			return errors.Join(errs...)
		})
	}

	if found, err := s.jaeger.find(query{cut.service(), "dial", "error=true"}, 100); err != nil || len(found) > 0 {
		t.Errorf("error=true finds %d traces (%v): if Jaeger is mended, say so in docs/tracing.md", len(found), err)
	}
}

// finds says which of the spans a search does not find.
func (j jaeger) finds(q query, wanted []func(Span) bool) error {
	traces, err := j.find(q, 200)
	if err != nil {
		return err
	}
	var spans []Span
	for _, t := range traces {
		spans = append(spans, t.Spans...)
	}
	for i, want := range wanted {
		if !slices.ContainsFunc(spans, want) {
			return fmt.Errorf("%+v finds %d traces, without span %d of those promised", q, len(traces), i+1)
		}
	}
	return nil
}

// documentedSearches reads the manual's table of searches, by what they find.
func documentedSearches(t *testing.T) map[string]query {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(repo, "docs/tracing.md"))
	must(t, "read the manual", err)
	_, table, _ := strings.Cut(string(page), "| to find | service | operation | tags |\n|---|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	searches := map[string]query{}
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		cell := func(i int) string { return strings.Trim(cells[i], " `") }
		q := query{service: cell(2), operation: cell(3), tag: cell(4)}
		q.tag = strings.ReplaceAll(q.tag, `"`, "") // Jaeger's page removes the quotes around a value.
		if q.operation == "all" {
			q.operation = ""
		}
		searches[cell(1)] = q
	}
	return searches
}
