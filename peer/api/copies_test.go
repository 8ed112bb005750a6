package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

func TestEachRouteFollowsTheCopies(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	_, s := serveNode(t, node.Config{Name: "ann", Copies: 2})
	var requests sync.WaitGroup
	for path, status := range map[string]int{
		"/messages": 504, "/publish": 504, "/publish/lines": 504, "/import": 504,
		"/publish?copies=1": 200, "/publish/lines?copies=0": 200, "/import?copies=0": 200, "/publish?transient": 200,
		"/messages?copies=1": 400, "/publish?copies=4": 400, "/publish?copies": 400, "/publish?copies=1&transient": 400,
	} {
		requests.Go(func() {
			body, _, err := NewClient(s.Addr()).post(t.Context(), path, &node.Post{Text: []byte(`{"text":"a"}`)}, "", "it")
			got := http.StatusOK
			if refusal, refused := errors.AsType[*Refusal](err); refused {
				got = refusal.Status
			} else if err != nil {
				t.Error(err)
			}
			var answer struct{ Copies, Unacknowledged, Count int }
			if json.Unmarshal(body, &answer) != nil || got != status || status == 504 && (answer.Copies != 1 || answer.Unacknowledged != 1 || answer.Count != 0) {
				t.Errorf("%s answers %d, want %d: %s", path, got, status, body)
			}
		})
	}
	requests.Wait()
}
