package api

import (
	"net/http"
	"strings"
	"testing"

	"hearsay/peer/node"
)

func TestStreamWithHistory(t *testing.T) {
	t.Parallel()
	n, s := serveNode(t, node.Config{Name: "ann", History: true})
	first, _ := stream(t, s, "")
	say(t, n, "a", "b")
	a := next(t, first)
	next(t, first)

	all, _ := stream(t, s, "?history=true")
	fromNow, _ := stream(t, s, "")
	reconnected, _ := stream(t, s, "?history=true", "Last-Event-ID", a.Position)
	say(t, n, "c")
	for _, want := range []string{"a", "b", "c"} {
		if m := next(t, all); m.Text != want || m.Gap || m.Missed > 0 {
			t.Errorf("with history comes %+v, want %q", m, want)
		}
	}
	if m := next(t, fromNow); m.Text != "c" {
		t.Errorf("without history comes %q", m.Text)
	}
	if m := next(t, reconnected); m.Text != "b" {
		t.Errorf("after a reconnect comes %q", m.Text)
	}
	code, body := do(t, "GET", "http://"+s.Addr()+"/messages?history=all", "")
	if code != http.StatusBadRequest || !strings.Contains(body, "true or false") {
		t.Errorf("history=all is answered %d %q", code, body)
	}
}

// A position from before a restart of all peers gives a gap, in lines and in events.
func TestStreamShowsAGap(t *testing.T) {
	t.Parallel()
	_, before := serve(t)
	_, header := stream(t, before, "")
	n, s := serve(t)
	lines, _ := stream(t, s, "?after="+header.Get("Last-Event-ID"))
	events, _ := stream(t, s, "?after="+header.Get("Last-Event-ID"), "Accept", "text/event-stream")
	say(t, n, "a", "b")
	if a, b := next(t, lines), next(t, lines); !a.Gap || b.Gap {
		t.Errorf("the lines are %+v and %+v", a, b)
	}
	for events.Scan() && !strings.HasPrefix(events.Text(), "data: ") {
	}
	if !strings.Contains(events.Text(), `"gap":true`) {
		t.Errorf("the first event is %q", events.Text())
	}
}
