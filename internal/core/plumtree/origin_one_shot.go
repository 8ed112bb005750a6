package plumtree

import "hearsay/internal/core/log/journal"

// Each run of a one-shot sender is a new origin, so cron jobs can fill the table of origins while the
// log is nearly empty. They must not evict the messages of the site's machines.

// sparesMachines reports whether a full table evicts no machine's origin that has messages. That
// holds while those are within their share. One-shot senders must also have an eighth of the table
// without reserved entries, or each would be evicted for the next before a reader has its message.
func (s *shared) sparesMachines() bool {
	machines, evictable := 0, 0
	for _, o := range s.origins {
		switch {
		case o == s.self:
		case !o.oneShot:
			machines++
		case o.seats == nil:
			evictable++
		}
	}
	return machines <= journal.MachineShare(s.room) && evictable > s.room/8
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
