package group

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// Positions do not cover transient messages, but each peer keeps those messages for 30 seconds. So when a holder yields a
// shard, its record says which transient messages it has received, and the next holder continues from there. Transient
// messages are delivered at most once: a delivered message is never handed over, even if it is unacknowledged.

const (
	// handoverSlack is the largest expected difference between two peers' estimates of a transient message's age.
	handoverSlack = time.Second
	// handoverReach is the age of the oldest transient message that a member delivers when it takes over a shard. It is well
	// within the retention of transient messages, so their normal expiry is not reported as a loss.
	handoverReach = 20 * time.Second
	// maxHandoverPublishers limits the number of publishers in a handover, and so the size of a record. With more recent
	// publishers than that, the shard's next member gets none of the undelivered transient messages. That is counted under
	// the limit "group-handover".
	maxHandoverPublishers = 256
)

// handover is the part of a shard's record that tells the next member which transient messages it must still deliver. The
// zero value means none.
type handover struct {
	// Messages up to this age, measured when the record was written, are undelivered.
	AgeMS int64 `json:"age_ms"`
	// For each publisher in Taken, messages up to this sequence number were already delivered.
	Taken map[wire.Origin]uint64 `json:"taken,omitempty"`
}

// transients tracks a shard's progress through its transient messages.
type transients struct {
	since        time.Time                 // No message published before this time is still undelivered.
	taken        map[wire.Origin]takenMark // The last delivered message of each recent publisher.
	crowdedUntil time.Time                 // Until this time, taken may be incomplete because it was full.
	staleBefore  time.Time                 // Messages published before this time have waited too long in a standby.
}

type takenMark struct {
	seq uint64
	at  time.Time
}

// inheritTransients loads from the shard's newest record which transient messages the previous member left undelivered. It
// returns how far back in time the cursor must read to find them.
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
	s.saving.atOnce = true // Save now. Otherwise, if this peer crashed, the next member would deliver the same messages again.
	return ago
}

// handover returns the Handover field for the shard's record. It is empty unless the shard is yielding and the group has
// another member.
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

// skips reports whether m is a transient message that was delivered to an earlier holder, or has
// waited in a standby for longer than handoverReach.
func (t *transients) skips(now time.Time, m *journal.Message) bool {
	if !m.Transient || m.Current {
		return false
	}
	return m.Seq <= t.taken[m.Origin].seq || now.Add(-age(m, now)).Before(t.staleBefore)
}

// noteTaken records that a transient message was delivered to the holder.
func (t *transients) noteTaken(now time.Time, m *journal.Message) {
	if m.Current { // A current value comes from the value table, not in sequence order.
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

// reach records that the holder has received every message that had arrived by the given time.
func (t *transients) reach(at time.Time) {
	if since := at.Add(-handoverSlack); since.After(t.since) {
		t.since = since
	}
}

// forgetOld drops the publishers whose delivered messages are too old for the next holder to read.
func (t *transients) forgetOld(now time.Time) {
	t.reach(now.Add(-handoverReach))
	maps.DeleteFunc(t.taken, func(_ wire.Origin, mark takenMark) bool { return mark.at.Before(t.since.Add(-handoverSlack)) })
}
