package api

import (
	"encoding/json"
	"strings"
	"testing"

	"hearsay/peer/node"
)

func TestEachRouteWarnsIfNoNeighborHasConfirmed(t *testing.T) {
	t.Parallel()
	n, s := serveNode(t, node.Config{Name: "ann"})
	check := func(path string, want bool) {
		t.Helper()
		body, _, err := NewClient(s.Addr()).post(t.Context(), path, &node.Post{Text: []byte(`{"text":"a"}`)}, "", "it")
		var got struct {
			Unconfirmed bool
			Warning     string
		}
		if err != nil || json.Unmarshal(body, &got) != nil || got.Unconfirmed != want || strings.Contains(got.Warning, "no neighbor") != want {
			t.Errorf("%s answers %s, %v; want a warning: %t", path, body, err, want)
		}
	}
	check("/messages", true)
	routes := []string{"/publish", "/publish/lines", "/import"}
	for _, route := range routes {
		check(route, true)
		check(route+"?copies=0", false)
		check(route+"?transient", false)
	}
	serveNode(t, node.Config{Name: "bob", Join: []string{n.Addr().String()}})
	if err := n.WaitForPeer(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, route := range routes {
		check(route, false)
	}
}
