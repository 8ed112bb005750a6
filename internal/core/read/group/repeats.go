package group

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/timing"
)

// A record's position may lack marks: it had no room for them, or it cites a bundle that has not reached this peer. The shard then
// cannot tell whether that record's member has handled a message. It delivers the message, and marks it as late.

// noteLackingMarks is called for each record whose progress the shard takes into account.
func (s *shard) noteLackingMarks(e *entry) {
	if log := s.group.peer.cfg.Log; log.LacksMarks(e.position()) {
		s.mayRepeatBefore = log.Now().Add(timing.Slack)
	}
}

// mayRepeat reports whether m is older than a record that lacks marks.
func (s *shard) mayRepeat(m *journal.Message) bool {
	return !s.mayRepeatBefore.IsZero() && !m.Transient && !m.Current && age(m, s.mayRepeatBefore) > 0
}
