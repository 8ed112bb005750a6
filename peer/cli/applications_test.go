package cli

import (
	"bytes"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/node"
)

func TestAStartingPeerLetsAPageTryAgain(t *testing.T) {
	const allowed = "http://panel.test"
	for _, c := range []struct {
		method, origin, accept string
		code                   int
		says                   string
	}{
		{"GET", allowed, "text/event-stream", 200, "retry: 1000"},
		{"GET", "http://other.test", "text/event-stream", 200, "retry: 1000"},
		{"GET", allowed, "*/*", 503, "try again"},
		{"OPTIONS", allowed, "*/*", 204, ""},
	} {
		r := httptest.NewRequest(c.method, "/subscribe", nil)
		r.Header.Set("Origin", c.origin)
		r.Header.Set("Accept", c.accept)
		r.Header.Set("Access-Control-Request-Method", "GET")
		w := httptest.NewRecorder()
		startingHandler(new(restoreWatch), []string{"panel.test"}).ServeHTTP(w, r)
		shared := w.Header().Get("Access-Control-Allow-Origin") != ""
		if w.Code != c.code || !strings.Contains(w.Body.String(), c.says) || shared != (c.origin == allowed) {
			t.Errorf("%+v: %d %s with %v", c, w.Code, w.Body, w.Header())
		}
	}
}

func TestSendingLinesWarnsOfABareCR(t *testing.T) {
	accept := sender{one: func(node.Post) (api.Published, error) { return api.Published{}, nil }}
	for input, want := range map[string]int{"a\rb\r": 1, strings.Repeat("a\r", 50_000): 1, "a\r\nb\r\n": 0} {
		var said, result bytes.Buffer
		err := new(sendCmd).sendLines(&iostreams.Streams{In: strings.NewReader(input), Err: &said}, accept, node.Post{}, &result)
		if strings.Count(said.String(), "bare CR") != want {
			t.Errorf("for %.20q it says %q (%v)", input, &said, err)
		}
	}
}
