package loss

import "hearsay/internal/core/log/timing"

// A fork happens when a virtual machine is reverted to a snapshot of its memory. Suppose that its
// peer had published messages 1 to 5 at the snapshot, and 6 to 9 before the revert. It now lacks 6
// to 9, and uses those numbers again, so its readers see no jump in the sequence. To warn them, the
// peer records a lost message of a fictitious publisher.
//
// The other peers have the original messages, and ignore that record. Only a peer that starts later
// with an empty log adopts it, because it may copy its history from the reverted peer.

const (
	// forkPrefix is the upper part of the ID of such a fictitious publisher. The bits of forkSuffix
	// come from the real publisher's ID.
	forkPrefix uint64 = 0x666f726b73 << 24
	forkSuffix uint64 = 1<<24 - 1
)

// Forked records that this peer lacks messages of a publisher that has used their numbers again.
func (e *Evidence) Forked(log Log, publisher uint64) {
	e.Gone(log, forkPrefix|publisher&forkSuffix, 1, e.Now())
}

// isUnaffectedBy reports whether a is the record of another peer's revert to a snapshot, and can be
// ignored here. It matters only to a peer that started after the revert, without saved messages.
func (e *Evidence) isUnaffectedBy(a absence) bool {
	copiesHistory := a.published < 0 && e.disks.lastSaved <= timing.LongAgo
	return isFork(a.publisher) && !copiesHistory
}

func isFork(publisher uint64) bool { return publisher&^forkSuffix == forkPrefix }
