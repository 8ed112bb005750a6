package group

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// No position covers transient messages, but each peer keeps them for half a minute. So the record of a shard that yields says where
// its holder has stopped among them, and the next holder continues there. A transient message that was taken is never handed over,
// even without a confirmation: it is delivered at most once.

const (
	// handoverSlack is by how much two peers may disagree on the age of a transient message.
	handoverSlack = time.Second
	// handoverReach is how far back the next holder reads at most. It is well within the retention of transient messages, so their
	// normal expiry is not reported as a loss.
	handoverReach = 20 * time.Second
	// maxHandoverPublishers bounds the publishers in a handover, and so the size of a record. With more, the shard hands nothing over
	// until their messages are too old for that. The limit's name is group-handover.
	maxHandoverPublishers = 256
)

// handover is the part of a record that says which transient messages wait for the next holder. The zero value says that none do.
type handover struct {
	AgeMS int64                  `json:"age_ms"`          // Those up to this age wait, as of the time of the record.
	Taken map[wire.Origin]uint64 `json:"taken,omitempty"` // But the messages of these publishers wait only after these numbers.
}

// transients is how far a shard has come among its transient messages.
type transients struct {
	since        time.Time                 // Nothing that was published earlier waits.
	taken        map[wire.Origin]takenMark // The last message that was taken of each recent publisher.
	crowdedUntil time.Time                 // Until then, taken may lack a publisher for want of room.
}

type takenMark struct {
	seq uint64
	at  time.Time
}

// inheritTransients continues where the previous holder has stopped. It returns how far back the cursor must read for that.
func (s *shard) inheritTransients(now time.Time) time.Duration {
	s.transients = transients{since: now, taken: map[wire.Origin]takenMark{}}
	last := s.group.board.where(func(e *entry) bool { return e.Shard == s.index }).newest()
	if last == nil || last.Handover.AgeMS <= 0 || age(&last.value, now) > handoverReach {
		return 0
	}
	ago := min(age(&last.value, now)+time.Duration(last.Handover.AgeMS)*time.Millisecond, handoverReach)
	s.transients.since = now.Add(-ago)
	for origin, seq := range last.Handover.Taken {
		s.transients.taken[origin] = takenMark{seq: seq, at: now}
	}
	s.saving.atOnce = true // Otherwise, after a crash of this peer, a third holder would use the same handover.
	return ago
}

// handover returns what the shard's record says of transient messages. Without another member, they are not kept for anyone.
func (s *shard) handover(now time.Time) handover {
	t := &s.transients
	hasSuccessor := slices.ContainsFunc(s.group.roster, func(other token) bool { return other.ID != s.holder.token.ID })
	if !s.yielding || !hasSuccessor {
		return handover{}
	}
	if now.Before(t.crowdedUntil) {
		s.group.peer.limits["group-handover"]++
		return handover{}
	}
	t.forgetOld(now)
	h := handover{AgeMS: now.Sub(t.since).Milliseconds() + 1}
	if len(t.taken) > 0 {
		h.Taken = map[wire.Origin]uint64{}
	}
	for origin, mark := range t.taken {
		h.Taken[origin] = mark.seq
	}
	return h
}

// covers reports whether m is a transient message that an earlier holder has taken.
func (t *transients) covers(m *journal.Message) bool {
	return m.Transient && !m.Current && m.Seq <= t.taken[m.Origin].seq
}

// noteTaken notes a transient message that the holder has taken.
func (t *transients) noteTaken(now time.Time, m *journal.Message) {
	if m.Current { // It comes from the table of values, in no order.
		return
	}
	t.reach(now.Add(-age(m, now)))
	_, known := t.taken[m.Origin]
	if !known && len(t.taken) >= maxHandoverPublishers {
		t.forgetOld(now)
	}
	if !known && len(t.taken) >= maxHandoverPublishers {
		t.crowdedUntil = now.Add(handoverReach + handoverSlack)
		return
	}
	t.taken[m.Origin] = takenMark{seq: m.Seq, at: now}
}

// reach notes that the holder has taken all that had arrived by a time.
func (t *transients) reach(at time.Time) {
	if since := at.Add(-handoverSlack); since.After(t.since) {
		t.since = since
	}
}

// forgetOld drops the publishers whose taken messages are too old for the next holder to read.
func (t *transients) forgetOld(now time.Time) {
	t.reach(now.Add(-handoverReach))
	maps.DeleteFunc(t.taken, func(_ wire.Origin, mark takenMark) bool { return mark.at.Before(t.since.Add(-handoverSlack)) })
}
