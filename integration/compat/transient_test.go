//go:build unix

package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// transientBesideAnOldPeer has two of today's nodes exchange transient messages, while each has a link with a released peer.
func transientBesideAnOldPeer(t *testing.T, old, current build) {
	const count = 50
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	addr := nodetest.Addr(t)
	elder := newMachine(t, "elder", "239.255.77.1:20077", "")
	elder.flags = []string{"--name", "elder", "--group", "none", "--listen", addr, "--http", elder.apiAddr}
	elder.start(t, old.peer)
	testkit.Succeeds(t, patience, "the old peer answers", func() error {
		_, err := elder.client.Status(ctx)
		return err
	})
	sendingOnceFails(t, current, addr)

	var broken atomic.Int64
	join := func(name string, others ...string) *node.Node {
		n, err := node.Start(node.Config{Name: name, Listen: nodetest.Addr(t), NoMulticast: true, Join: others, Watch: func(e node.Event) {
			// Peers that dial each other at once close one of the two connections. That may happen after both have a link.
			raced := e.Reason == wire.ReasonDuplicate || e.Reason == wire.ReasonReplaced
			if e.Kind == node.LinkDown && e.Name == "elder" && !raced {
				broken.Add(1)
			}
		}})
		must(t, err)
		t.Cleanup(func() { _ = n.Close() }) // the test has checked what it published
		return n
	}
	anna := join("anna", addr)
	bert := join("bert", addr, anna.Addr().String())
	awaitLinks(t, anna, 2)
	awaitLinks(t, bert, 2)

	sub := bert.Subscribe()
	for i := range count {
		_, err := anna.Send(ctx, node.Post{Topic: "sensors/hall", Transient: true, Text: fmt.Append(nil, "reading ", i)})
		must(t, err)
	}
	got := 0
	for m := range sub.All(ctx) {
		if want := fmt.Sprint("reading ", got); !m.Transient || string(m.Text) != want {
			t.Fatalf("bert got %q (transient: %v), want the transient %q", m.Text, m.Transient, want)
		}
		if got++; got == count {
			break
		}
	}
	if got < count {
		t.Fatalf("bert got %d of %d transient messages", got, count)
	}

	// These take the links that the readings would have taken.
	for _, n := range []*node.Node{anna, bert} {
		_, err := n.Publish(ctx, []byte("a sale"))
		must(t, err)
	}
	testkit.Succeeds(t, patience, "the old peer prints the two events, and nothing else", func() error {
		out, err := os.ReadFile(filepath.Join(elder.dir, "out"))
		if err != nil || strings.Count(string(out), "a sale") != 2 || strings.Count(string(out), "\n") != 2 {
			return fmt.Errorf("it prints %.300q (%v)", out, err)
		}
		return nil
	})
	raw, err := elder.client.Status(ctx)
	must(t, err)
	var status node.Status
	must(t, json.Unmarshal(raw, &status))
	if lost := broken.Load(); lost > 0 || len(status.Links) != 2 {
		t.Errorf("the old peer lost %d links, and has %d; want 0 and 2", lost, len(status.Links))
	}
}

// sendingOnceFails wants a sender refused whose only neighbor is of an earlier release.
func sendingOnceFails(t *testing.T, current build, addr string) {
	cmd := command(current.peer, "send", "--once", "--transient", "--group", "none", "--join", addr, "--within", "3s", "reading")
	said, _ := cmd.CombinedOutput() // the exit code is checked
	if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(said), "earlier release") {
		t.Errorf("send --once --transient exits with %d, and says:\n%s", cmd.ProcessState.ExitCode(), said)
	}
	t.Logf("%s", said)
}

func awaitLinks(t *testing.T, n *node.Node, want int) {
	testkit.Succeeds(t, patience, "a node has its links", func() error {
		s, err := n.Status(t.Context())
		if err == nil && len(s.Links) != want {
			return fmt.Errorf("it has %d of %d", len(s.Links), want)
		}
		return err
	})
}
