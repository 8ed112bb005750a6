package telemetry

import (
	"net/netip"
	"slices"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// maxFailedDials is how many unreachable peers are remembered. At the limit the oldest is
// forgotten, so that its next failed dial is an error again.
const maxFailedDials = 256

// failedDials lists the peers whose last dial has failed. A peer keeps dialling one that has died,
// and only the first of those dials is marked as an error. The zero value is empty.
type failedDials []dialTarget

// dialTarget is a peer that was dialled. Its ID is empty if only an address was known.
type dialTarget struct {
	id   wire.ID
	addr netip.AddrPort
}

func (t dialTarget) isOf(e *overlay.Event) bool {
	if t.id != "" && e.Peer != "" {
		return t.id == e.Peer
	}
	return t.addr == e.Addr
}

func hasFailed(e *overlay.Event) bool { return e.Outcome == "failed" || e.Outcome == "timeout" }

// add records a failed dial, and reports whether it is the first since that peer last answered.
func (f *failedDials) add(e *overlay.Event) (first bool) {
	if slices.ContainsFunc(*f, func(t dialTarget) bool { return t.isOf(e) }) {
		return false
	}
	if len(*f) == maxFailedDials {
		*f = slices.Delete(*f, 0, 1)
	}
	*f = append(*f, dialTarget{e.Peer, e.Addr})
	return true
}

// noteAnswer forgets a peer that has answered a dial, or has a link again. Its own probes do not
// count, because a peer behind a firewall can dial although no dial reaches it.
func (f *failedDials) noteAnswer(e *overlay.Event) {
	answered := e.Kind == overlay.Dialled && !hasFailed(e) && e.Outcome != "cancelled"
	if answered || e.Outcome == "linked" {
		*f = slices.DeleteFunc(*f, func(t dialTarget) bool { return t.isOf(e) })
	}
}
