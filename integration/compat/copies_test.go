//go:build unix

package compat_test

import (
	"slices"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// oldPeersAreNoCopies wants an old neighbor to take the message, ignore the question about it, and keep the link.
func oldPeersAreNoCopies(t *testing.T, old, current build) {
	neighbor := newMachine(t, "neighbor", "none", "")
	neighbor.start(t, old.peer)
	till := newMachine(t, "till", "none", "")
	till.flags = append(till.flags, "--join", neighbor.flags[slices.Index(neighbor.flags, "--listen")+1])
	till.start(t, current.peer)
	till.awaitLink(t)
	for _, step := range []struct {
		args       []string
		want, lack string
	}{
		{[]string{"send", "--via", till.apiAddr, "--copies", "2", "--keep", "--topic", "sale", "paid"}, "1 of 2 copies", "trace "},
		{[]string{"send", "--via", neighbor.apiAddr, "--copies", "2", "paid"}, `no parameter "copies"`, "trace "},
		{[]string{"get", "--via", neighbor.apiAddr, "sale"}, "paid", "warning"},
		{[]string{"status", "--json", "--via", neighbor.apiAddr}, "till", "ended_links"},
	} {
		out, err := command(current.peer, step.args...).CombinedOutput()
		if !strings.Contains(string(out), step.want) || strings.Contains(string(out), step.lack) {
			t.Errorf("%q prints %q (%v), want %q and no %q", step.args, out, err, step.want, step.lack)
		}
	}
}

// copiesCross has a peer of one release count the disk of the other as a copy. That disk must then have the message.
func copiesCross(t *testing.T, sends, keeps build) {
	neighbor := newSaver(t, "neighbor")
	neighbor.start(t, keeps.peer)
	till := newSaver(t, "till")
	till.join(neighbor)
	till.start(t, sends.peer)
	till.awaitLink(t)
	// With an id, a try that has run out of time makes no second message.
	post := sale(0)
	post.Copies = 2
	testkit.Succeeds(t, patience, "the neighbor counts as a copy", func() error {
		_, err := till.client.Post(t.Context(), post, "")
		return err
	})
	till.kill(t)
	neighbor.kill(t)

	neighbor.start(t, keeps.peer)
	values{}.await(t, neighbor)
	wantSales(t, keeps, neighbor, "sales/#", 0, 0)
}
