package api

import (
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

func TestAStreamTellsWhenItsPeerIsAloneAndHasCaughtUp(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	n, s := serve(t)
	plain, _ := stream(t, s, "")
	lines, _ := stream(t, s, "?notices=true")
	events, _ := stream(t, s, "?notices=true", "Accept", "text/event-stream")
	want := func(state string) {
		t.Helper()
		notice := `{"state":"` + state + `"}`
		if !lines.Scan() || lines.Text() != notice {
			t.Fatalf("the next line is %q, want %s", lines.Text(), notice)
		}
		for events.Scan() && events.Text() != "event: state" {
		}
		if !events.Scan() || events.Text() != "data: "+notice {
			t.Fatalf("the event has %q, want %s", events.Text(), notice)
		}
	}
	want("alone")
	other, _ := serve(t, n.Addr().String())
	want("complete")
	must(t, other.Close())
	want("alone")

	late, _ := stream(t, s, "?notices=true")
	say(t, n, "a")
	if !late.Scan() || late.Text() != `{"state":"alone"}` {
		t.Errorf("a stream that begins alone begins with %q", late.Text())
	}
	if m := next(t, plain); m.Text != "a" {
		t.Errorf("a stream without notices has %+v", m)
	}
}

func TestTheEndOfAStreamSaysWhyItMayLackMessages(t *testing.T) {
	t.Parallel()
	_, lone := serve(t)
	first, _ := serve(t)
	second, linked := serve(t, first.Addr().String())
	must(t, second.WaitCaughtUp(t.Context(), node.WaitOptions{}))
	const lines, events = "application/x-ndjson", "text/event-stream"
	for _, c := range []struct {
		at                  *Server
		query, accept, says string
	}{
		{linked, "since=1m&notices=true", lines, `{"end":true}` + "\n"},
		{linked, "since=1m", events, "event: end\n" + `data: {"end":true}` + "\n\n"},
		{linked, "since=1h&notices=true", lines, `{"incomplete":"expired","warning":"the read begins before the retention of 10m`},
		{linked, "since=1h&notices=true", events, "event: incomplete\n" + `data: {"incomplete":"expired"`},
		{linked, "since=1h&notices=true", lines, `{"end":true,"incomplete":"expired"`},
		{lone, "since=1m&notices=true", lines, `{"end":true,"incomplete":"alone","warning":"the peer has no neighbor`},
		{lone, "since=1m", events, "event: end\n" + `data: {"end":true,"incomplete":"alone"`},
	} {
		if _, body := do(t, "GET", c.at.URL()+"/subscribe?until=now&"+c.query, "", "Accept", c.accept); !strings.Contains(body, c.says) {
			t.Errorf("%s as %s lacks %q:\n%s", c.query, c.accept, c.says, body)
		}
	}
	if _, body := do(t, "GET", lone.URL()+"/subscribe?until=now&since=1h", ""); body != "" {
		t.Errorf("JSON lines without notices have %q", body)
	}
}
