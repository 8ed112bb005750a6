package api

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestQuietStreamsAreKeptAlive(t *testing.T) {
	t.Parallel()
	n, _ := serve(t)
	l, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := ServeWith(n, l, slog.New(slog.DiscardHandler), Options{keepAlive: 5 * time.Millisecond})
	defer s.Close()
	plain, _ := stream(t, s, "")
	asked, _ := stream(t, s, "?keepalive=true")
	events, header := stream(t, s, "", "Accept", "text/event-stream")
	if got := header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("X-Accel-Buffering is %q, so nginx holds events back", got)
	}
	for _, want := range []string{"id: " + header.Get("Last-Event-ID"), "", ":", ":"} {
		if !events.Scan() || events.Text() != want {
			t.Fatalf("the events have %q (%v), want %q", events.Text(), events.Err(), want)
		}
	}
	if !asked.Scan() || asked.Text() != "" {
		t.Fatalf("the lines have %q (%v), want an empty one", asked.Text(), asked.Err())
	}
	say(t, n, "after the silence")
	if m := next(t, plain); m.Text != "after the silence" {
		t.Errorf("the first line has %q", m.Text)
	}
}

func TestLongPositionStaysOutOfAProxysHeaders(t *testing.T) {
	long := strings.Repeat("p", 4096)
	direct := httptest.NewRequest("GET", "/messages", nil)
	nginx := httptest.NewRequest("GET", "/messages", nil)
	nginx.ProtoMinor = 0
	forwarded := httptest.NewRequest("GET", "/messages", nil)
	forwarded.Header.Set("X-Forwarded-For", "192.0.2.1")
	for _, test := range []struct {
		name           string
		request        *http.Request
		position, want string
		events         bool
	}{
		{"short", nginx, "p", "p", true},
		{"lines, directly", direct, long, long, false},
		{"lines behind nginx", nginx, long, "", false},
		{"lines, forwarded", forwarded, long, "", false},
		{"events", direct, long, "", true},
	} {
		header := http.Header{}
		setStreamHeaders(header, test.request, test.position, test.events)
		if got := header.Get("Last-Event-ID"); got != test.want {
			t.Errorf("%s: the header has %d bytes, want %d", test.name, len(got), len(test.want))
		}
	}
}

func TestEventSourceWithoutAPlaceAsksAgain(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	for range maxStreams {
		s.streams <- struct{}{}
	}
	code, body := do(t, "GET", s.URL()+"/messages", "", "Accept", "text/event-stream", "Accept-Language", "en")
	if code != 200 || !strings.HasSuffix(body, "\nretry: 5000\n") {
		t.Errorf("a browser gets %d %q", code, body)
	}
	if code, _ := do(t, "GET", s.URL()+"/messages", "", "Accept", "text/event-stream"); code != 503 {
		t.Errorf("a program gets %d", code)
	}
}
