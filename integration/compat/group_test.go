//go:build unix

package compat_test

import (
	"context"
	"slices"
	"testing"

	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// aGroupOutlivesItsMembersAtAnOldPeer has a released peer keep the position of a consumer group, and show its readers none of that.
func aGroupOutlivesItsMembersAtAnOldPeer(t *testing.T, old build) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	keeper := newMachine(t, "keeper", "none", "")
	addr := keeper.flags[slices.Index(keeper.flags, "--listen")+1]
	keeper.start(t, old.peer)
	join := func() (*node.Node, *node.Worker) {
		n, err := node.Start(node.Config{Name: "anna", Listen: nodetest.Addr(t), NoMulticast: true, Join: []string{addr}})
		must(t, err)
		t.Cleanup(func() { _ = n.Close() }) // the test has checked what it published
		must(t, n.WaitForPeer(ctx))
		w, err := n.Join(ctx, node.GroupOptions{Name: "billing", Topics: []string{"orders"}, Window: 1})
		must(t, err)
		return n, w
	}
	handle := func(w *node.Worker, want string) {
		t.Helper()
		batch, err := w.Next(ctx)
		must(t, err)
		if m := batch[0]; string(m.Text) != want || m.Gap || m.Missed > 0 {
			t.Fatalf("the member gets %q (gap %v, missed %d), want %q", m.Text, m.Gap, m.Missed, want)
		}
		must(t, w.Confirm(1))
	}
	first, w := join()
	_, err := first.SendAll(ctx, []node.Post{{Topic: "orders", Text: []byte("1")}, {Topic: "orders", Text: []byte("2")}})
	must(t, err)
	handle(w, "1")
	w.Close()
	must(t, first.Flush(ctx))
	must(t, first.Close())

	if shown := keeper.history(t, 2); shown[0].Text != "1" || shown[1].Text != "2" {
		t.Errorf("the old peer shows %q and %q", shown[0].Text, shown[1].Text)
	}
	_, w = join()
	handle(w, "2")
}
