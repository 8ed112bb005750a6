package web

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
)

func (s *site) choose(body string) (status int, answer string) {
	s.t.Helper()
	r, err := http.Post(s.url+"/api/broadcast", "application/json", strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return r.StatusCode, string(text)
}

func TestEveryPageLearnsThatPeersFlood(t *testing.T) {
	s := serve(t, 3, nil)
	status, answer := s.choose(`{"broadcast":"flood"}`)
	if status != http.StatusOK || s.fleet.Broadcast() != fleet.Flood {
		t.Fatalf("%d %s", status, answer)
	}
	var info Info
	s.get("/api/page", &info)
	if info.Broadcast != fleet.Flood {
		t.Errorf("the page is told %q", info.Broadcast)
	}
	s.listen(func(e event) bool {
		if e.data == `{"broadcast":"flood"}` {
			s.choose(`{"broadcast":"plumtree"}`)
		}
		return e.name == "broadcast" && e.data == `{"broadcast":"plumtree"}`
	})
}

func TestBadChoicesAreRefusedWithARemedy(t *testing.T) {
	s := serve(t, 1, nil)
	for _, body := range []string{``, `{}`, `{"broadcast":"gossip"}`, `{"broadcast":1}`, `{"flood":true}`, `{"broadcast":"flood"}{}`} {
		status, answer := s.choose(body)
		if status != http.StatusBadRequest || !strings.Contains(answer, "the body is") || s.fleet.Broadcast() != fleet.Plumtree {
			t.Errorf("%s: %d %s", body, status, answer)
		}
	}
}

func TestRealPeersCannotFlood(t *testing.T) {
	s := serve(t, 1, func(c *Config) { c.Fleet = prompt{c.Fleet} })
	status, answer := s.choose(`{"broadcast":"flood"}`)
	if status != http.StatusNotImplemented || !strings.Contains(answer, "--engine sim") {
		t.Errorf("%d %s", status, answer)
	}
}
