//go:build unix

package compat_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// keysCrossAnOldPeer has a released peer show messages with keys as it always has, and hand them on with their keys.
func keysCrossAnOldPeer(t *testing.T, old build) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	relay := newMachine(t, "relay", "none", "")
	addr := relay.flags[slices.Index(relay.flags, "--listen")+1]
	relay.start(t, old.peer)
	join := func() *node.Node {
		n, err := node.Start(node.Config{Name: "anna", Listen: nodetest.Addr(t), NoMulticast: true, Join: []string{addr}})
		must(t, err)
		t.Cleanup(func() { _ = n.Close() }) // the test has checked what it published
		must(t, n.WaitForPeer(ctx))
		return n
	}
	posts := []node.Post{
		{Topic: "orders", Key: "order 17\x00~", Text: []byte("paid")},
		{Topic: "full", Key: strings.Repeat("k", node.MaxKey), Headers: []node.Header{{Key: "k", Value: strings.Repeat("v", 4069)}}, Text: []byte("head")},
	}
	first := join()
	_, err := first.SendAll(ctx, posts)
	must(t, err)
	must(t, first.Flush(ctx))
	must(t, first.Close())

	for i, m := range relay.history(t, len(posts)) {
		if p := posts[i]; m.Topic != p.Topic || m.Text != string(p.Text) || !slices.Equal(m.AllHeaders(), p.Headers) {
			t.Errorf("the old peer shows %q %.40q", m.Topic, m.Text)
		}
	}
	sub, err := join().Listen(node.ListenOptions{History: true})
	must(t, err)
	for m := range sub.All(ctx) {
		if m.Key() != posts[0].Key {
			t.Errorf("got the key %q, want %q", m.Key(), posts[0].Key)
		}
		if posts = posts[1:]; len(posts) == 0 {
			return
		}
	}
	t.Errorf("%d messages did not come", len(posts))
}
