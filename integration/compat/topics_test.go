//go:build unix

package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// topicsCrossAnOldPeer has one node publish to a released peer and end. A second node then gets all from that peer alone.
func topicsCrossAnOldPeer(t *testing.T, old build) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	addr := nodetest.Addr(t)
	relay := newMachine(t, "relay", "239.255.77.1:20077", "")
	relay.flags = []string{"--group", "none", "--listen", addr, "--http", relay.apiAddr}
	relay.start(t, old.peer)
	join := func() *node.Node {
		n, err := node.Start(node.Config{Name: "anna", Listen: nodetest.Addr(t), NoMulticast: true, Join: []string{addr}})
		must(t, err)
		t.Cleanup(func() { _ = n.Close() }) // the test has checked what it published
		must(t, n.WaitForPeer(ctx))
		return n
	}

	binary := make([]byte, 60_000)
	for i := range binary {
		binary[i] = byte(i)
	}
	posts := []node.Post{
		{Topic: "prices/eu", Headers: []node.Header{{Key: "unit", Value: "EUR"}}, Text: []byte(`{"milk":42}`)},
		{Topic: "firm ware", Text: binary},
		{Topic: "config", Keep: true, Text: []byte("v2")},
	}
	first := join()
	for _, p := range posts {
		_, err := first.Send(ctx, p)
		must(t, err)
	}
	must(t, first.Flush(ctx))
	must(t, first.Close())

	// This is the head that peer/README.md shows under "Topics".
	printed := regexp.MustCompile(`anna: @prices/eu unit=EUR ~[0-9a-f]{16} \{"milk":42\}\n`)
	testkit.Succeeds(t, patience, "the old peer prints the head before the text", func() error {
		if out, err := os.ReadFile(filepath.Join(relay.dir, "out")); err != nil || !printed.Match(out) {
			return fmt.Errorf("it prints %.100q (%v)", out, err)
		}
		return nil
	})

	second := join()
	sub, err := second.Listen(node.ListenOptions{History: true})
	must(t, err)
	for m := range sub.All(ctx) {
		p := posts[0]
		if m.Topic != p.Topic || !slices.Equal(m.Headers, p.Headers) || m.Kept != p.Keep || !bytes.Equal(m.Text, p.Text) {
			t.Fatalf("got %q %v %.40q, want %q %v %.40q", m.Topic, m.Headers, m.Text, p.Topic, p.Headers, p.Text)
		}
		if posts = posts[1:]; len(posts) == 0 {
			break
		}
	}
	values, err := second.Values(ctx)
	must(t, err)
	if len(posts) > 0 || len(values) != 1 || string(values[0].Text) != "v2" {
		t.Errorf("%d messages did not come, and the values are %+v", len(posts), values)
	}
}
