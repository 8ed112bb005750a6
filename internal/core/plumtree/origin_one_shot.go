package plumtree

import "hearsay/internal/core/log/journal"

// Each run of a one-shot sender is a new origin, so cron jobs can fill the table of origins while the
// log is nearly empty. They must not evict the messages of the site's machines.

// sparesMachines reports whether one-shot senders have more than their share of the table. If so,
// there is one without a reserved entry, and a full table evicts no other origin that has messages.
func (s *shared) sparesMachines() bool {
	count := 0
	for _, o := range s.origins {
		if o.oneShot && o.seats == nil && o != s.self {
			count++
		}
	}
	return count > journal.OneShotShare(s.room)
}

// isMachineWithMessages reports whether o is no one-shot sender, and has an unexpired message here or
// at a neighbor.
func (t *Tree) isMachineWithMessages(o *origin) bool {
	if o.oneShot {
		return false
	}
	messages, published := t.atStake(o)
	return messages > 0 && !t.expired(published)
}
