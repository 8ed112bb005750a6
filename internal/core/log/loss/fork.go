package loss

import "hearsay/internal/core/log/timing"

// A peer that was reverted to a snapshot lacks the messages that it published between the snapshot
// and the revert. It has used their sequence numbers again, so no reader can notice that. The peer
// therefore records a lost message of a fictitious publisher, and its readers get a gap.
//
// The other peers have those messages, and ignore the record. Only a peer that starts later with an
// empty log adopts it, because it may copy the history from the reverted peer.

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

// isUnaffectedBy reports whether a is another peer's record of a fork that does not concern this peer.
func (e *Evidence) isUnaffectedBy(a absence) bool {
	copiesHistory := a.published < 0 && e.disks.lastSaved <= timing.LongAgo
	return isFork(a.publisher) && !copiesHistory
}

func isFork(publisher uint64) bool { return publisher&^forkSuffix == forkPrefix }
