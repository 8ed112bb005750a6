package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

func TestAWaitAnswersByItsStatus(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	spec := readOpenAPI(t)
	_, lone := serve(t)
	first, _ := serve(t)
	_, linked := serveNode(t, node.Config{Name: "bob", Join: []string{first.Addr().String()}})
	for _, c := range []struct {
		at     *Server
		target string
		code   int
		says   string
	}{
		{linked, "caught-up?timeout=1m", 200, `{"done":true,"left":0,"text":"caught up with ann"}`},
		{linked, "handed-over?timeout=1m", 200, `"holder":"ann"`},
		{lone, "caught-up?timeout=1m&alone", 200, `"done":true`},
		{lone, "caught-up?timeout=500ms", 504, `"error":"not done within 500ms`},
		{lone, "handed-over?timeout=500ms&progress", 200, `"error":"not done within 500ms`},
		{lone, "caught-up?timeout=0s", 400, "above 0"},
		{lone, "handed-over?alone", 400, noParameter},
	} {
		code, body := do(t, "GET", c.at.URL()+"/wait/"+c.target, "")
		if code != c.code || !strings.Contains(body, c.says) {
			t.Errorf("%s is answered %d %s", c.target, code, body)
		}
		if code == http.StatusBadRequest {
			continue
		}
		for line := range strings.Lines(body) {
			var value map[string]any // the form that the schema's check takes
			must(t, json.Unmarshal([]byte(line), &value))
			must(t, spec.check(spec.Components.Schemas["Wait"], value))
		}
	}
}

func TestAClientsWaitReportsProgressUntilANeighborComes(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	say(t, n, "a")
	var causes []string
	var last node.WaitProgress
	err := NewClient(s.Addr()).WaitHandedOver(t.Context(), node.WaitOptions{Progress: func(p node.WaitProgress) {
		if len(causes) == 0 {
			serveNode(t, node.Config{Name: "bob", Join: []string{n.Addr().String()}})
		}
		causes = append(causes, p.Cause)
		last = p
	}})
	if err != nil || causes[0] != "alone" || !last.Done || last.Holder != "bob" {
		t.Errorf("the wait has the causes %q, and ends with %+v (%v)", causes, last, err)
	}
}

func TestAClientsWaitDoesNotSucceedWithoutDone(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	stopPeer := node.WaitOptions{Progress: func(node.WaitProgress) { _ = n.Close() }}
	err := NewClient(s.Addr()).WaitCaughtUp(t.Context(), stopPeer)
	if refusal, ok := errors.AsType[*Refusal](err); !ok || refusal.Status != http.StatusServiceUnavailable {
		t.Errorf("at a peer that stops: %v", err)
	}

	cut := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, waitLine{}) }))
	defer cut.Close()
	if _, ok := errors.AsType[noAnswer](NewClient(cut.URL).WaitCaughtUp(context.Background(), node.WaitOptions{})); !ok {
		t.Error("an answer that ends early counts as one")
	}
}
