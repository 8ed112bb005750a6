package browser

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"hearsay/internal/tracelabel"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
)

// jaegerRow is a row of a trace in Jaeger's page.
type jaegerRow struct {
	Service   string `json:"service"`
	Operation string `json:"operation"`
	Color     string `json:"color"`
}

// openTrace opens a trace in Jaeger's page, and returns the rows that fit on the screen.
func (p *page) openTrace(url string) []jaegerRow {
	p.t.Helper()
	p.do(chromedp.Navigate(url))
	p.until("a trace in Jaeger's page", `document.querySelector(".span-row .SpanBar--bar") !== null`)
	return eval[[]jaegerRow](p, `[...document.querySelectorAll(".span-row")].map((row) => ({
		service: row.querySelector(".span-svc-name").innerText.trim(),
		operation: row.querySelector(".endpoint-name").innerText,
		color: row.querySelector(".SpanBar--bar").style.background,
	}))`)
}

// link waits for a link, and returns its address.
func (p *page) link(selector string) string {
	p.t.Helper()
	p.counts(selector, 1)
	return eval[string](p, fmt.Sprintf(`document.querySelector(%q).href`, selector))
}

// wantMessage wants a message's trace to have rows of that many peers, each peer in its own color.
func wantMessage(t *testing.T, rows []jaegerRow, title string, peers int) {
	t.Helper()
	services := map[string]bool{}
	colors := map[string]bool{}
	for _, row := range rows {
		if !strings.HasPrefix(row.Service, "peer-") {
			t.Errorf("a row is no peer's: %+v", row)
		}
		services[row.Service] = true
		colors[row.Color] = true
	}
	if rows[0].Operation != title || len(services) != peers || len(colors) != peers {
		t.Errorf("want the title %s, and %d peers in as many colors: %+v", title, peers, rows)
	}
}

// wantKill wants a fault's trace to show, in a neighbor's own row, that it lost the killed peer.
func wantKill(t *testing.T, rows []jaegerRow, killed string) {
	t.Helper()
	isLoss := func(row jaegerRow) bool { return row.Operation == row.Service+" lost "+killed }
	isTitled := strings.HasPrefix(rows[0].Operation, killed+" ")
	if !isTitled || !strings.HasPrefix(rows[1].Operation, "fault ") || !slices.ContainsFunc(rows, isLoss) {
		t.Errorf("want a title and a fault with the loss of %s: %+v", killed, rows)
	}
}

func TestTracesOpenInJaegersPageWithoutDocker(t *testing.T) {
	l := start(t, 0, 6)
	l.settled(6)
	l.traced(2, "hello", 5)
	p := l.open(desk)
	p.pick("hello")
	wantMessage(t, p.openTrace(p.link("#detail .trace a")), "publish mesh", 6)

	// The request for a fault's trace comes before the lab has written it.
	killed, err := l.server.Fault(t.Context(), control.FaultRequest{Order: fleet.Order{Fault: "kill", Peers: "4"}, Wait: true})
	must(t, err)
	wantKill(t, p.openTrace(l.traces.URL()+"trace/"+killed.Trace), "peer-4")
	p.quiet()

	readToken := fmt.Sprintf(`fetch(%q).then((r) => r.text(), () => "refused")`, l.url+"api/page")
	if got := eval[string](p, readToken); got != "refused" {
		t.Errorf("a script in Jaeger's page has read %s", got)
	}
}

func TestJaegersLogoLeadsToASearchAndAComparison(t *testing.T) {
	l := start(t, 0, 3)
	l.settled(3)
	l.traced(2, "hello", 2)
	l.traced(2, "again", 2)
	p := l.open(desk)
	p.pick("hello")
	p.openTrace(p.link("#detail .trace a"))
	p.click(`header a[href="/"]`)
	p.shows("form", "Service (")

	p.do(chromedp.Navigate(l.traces.URL() + "search?service=peer-2&operation=publish+mesh&limit=1"))
	p.counts(".ResultItem", 1)
	p.click(`input[name="resultsLimit"]`)
	p.press("0\r")
	p.counts(".ResultItem", 2)
	eval[int](p, `[...document.querySelectorAll(".ResultItem input")].map((box) => box.click()).length`)
	p.do(chromedp.Navigate(p.link(".DiffSelection--message a")))
	p.shows(".TraceDiffGraph--dag", "process mesh")
	p.quiet()
}

func TestTheLinkToJaegerListsWhatPeopleHaveSent(t *testing.T) {
	w, f := simulated(t)
	f.TracePayloads()
	l := startWith(t, 0, 3, w, f)
	l.settled(3)
	p := l.open(desk)
	l.traced(1, "of a program", 2)
	for _, from := range []int{2, 3} {
		_, err := l.fleet.Publish(tracelabel.With(t.Context(), tracelabel.Person), from, []byte("hello"))
		must(t, err)
	}
	p.until("a link to two traces", `new URL(document.getElementById("jaeger").href).searchParams.size === 2`)
	p.do(chromedp.Navigate(p.link("#jaeger")))
	p.counts(".ResultItem", 2)
	p.shows(".ResultItem", "peer-3: send")
	p.quiet()
}

func TestALessonsTraceOpensInJaegersPage(t *testing.T) {
	l := start(t, 0, 2)
	p := l.open(desk)
	p.visit(l, rooms[0], "scenario=tree&seed=2")
	p.shows("#captions .current", "These peers flood")
	url := eval[string](p, `hearsay.lab.jaeger(hearsay.lab.lesson.state.messages.at(-1).trace)`)
	if rows := p.openTrace(url); rows[0].Operation != "publish mesh" || len(rows) < 2 {
		t.Errorf("the rows are %+v", rows)
	}
	p.quiet()
}
