//go:build unix

package compat_test

import (
	"testing"

	"hearsay/internal/testkit"
)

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
