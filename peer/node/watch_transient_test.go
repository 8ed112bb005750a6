package node_test

import (
	"context"
	"testing"
	"time"

	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

func TestWatchSeesTransientMessagesButNotThePeersOwn(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seen := make(chan node.Event, 16)
	start := func(join ...string) *node.Node {
		n, err := node.Start(node.Config{Listen: nodetest.Addr(t), NoMulticast: true, Join: join, Watch: func(e node.Event) {
			if e.Kind == node.Said || e.Kind == node.Delivered {
				seen <- e
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() }) // the last one has no neighbor left
		return n
	}
	first := start()
	second := start(first.Addr().String())
	if err := second.WaitForPeer(ctx); err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"$hearsay/test", "sensors/hall"} {
		_, err := second.Send(ctx, node.Post{Topic: topic, Transient: true})
		if err != nil {
			t.Fatal(err)
		}
	}
	kinds := map[node.EventKind]bool{}
	for len(kinds) < 2 {
		select {
		case e := <-seen:
			if m := &e.Message; m.Topic != "sensors/hall" || !m.Transient || kinds[e.Kind] {
				t.Fatalf("the watch is told of %+v", e)
			}
			kinds[e.Kind] = true
		case <-ctx.Done():
			t.Fatalf("the watch was told only of %v", kinds)
		}
	}
}
