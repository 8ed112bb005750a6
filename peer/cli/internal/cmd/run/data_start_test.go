package run

import (
	"net/http/httptest"
	"strings"
	"testing"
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
