//go:build unix

package compat_test

import (
	"testing"

	"hearsay/peer/node"
)

// anAddedFilterContinues has a member add a filter at a peer of one release. That peer and then today's restart with the
// folder. Each run must continue with the next refund, and neither repeat nor skip one.
func anAddedFilterContinues(t *testing.T, writer, reader build) {
	till := newSaver(t, "till")
	till.start(t, writer.peer)
	till.post(t, sale(0))
	member := newMember(t, till)
	member.read(t, writer, "--count", "1")
	for turn, b := range []build{writer, reader, reader} {
		refund := string(rune('a' + turn))
		till.post(t, node.Post{Topic: "refunds", Text: []byte(refund)})
		till.stop(t)
		till.start(t, b.peer)
		values{}.await(t, till) // until its peer answers
		if got := member.read(t, b, "--topic", "refunds", "--count", "1"); got != "till [refunds]: "+refund+"\n" {
			t.Fatalf("in turn %d the group gets %q", turn, got)
		}
	}
}
