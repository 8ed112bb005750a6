package group

import (
	"slices"

	"hearsay/internal/core/log/journal"
)

// There are two ways to detect a poison message. A member can call Attempt before each message, which saves one record per
// message. A member with many messages in flight, such as an MQTT client, instead counts only the deliveries that ended in a
// crash. Both ways use the same counter in the shard's record.

// CountCrashes makes Crashes return results for this member. It also makes an eviction for a timeout count as a crash on the
// member's oldest unacknowledged message.
func (m *Member) CountCrashes() { m.countsCrashes = true }

// Crash records a crash on each of the count oldest unacknowledged messages, since any of them may be the cause. It then
// removes the member from the group.
func (m *Member) Crash(count int) {
	m.blame(count)
	m.Leave()
}

func (m *Member) blame(count int) {
	var counts [SharedShards]int
	for _, s := range m.unconfirmed[:min(count, len(m.unconfirmed))] {
		counts[s.index]++
	}
	for i, count := range counts {
		if count > 0 {
			m.group.shards[i].blame(count)
		}
	}
}

// blame counts one attempt for each of the count oldest messages delivered to the shard's member. It skips transient
// messages, which are never redelivered.
func (s *shard) blame(count int) {
	var ids []string
	for i := 0; i < count && len(ids) < maxAttempts; i++ {
		if m := &s.pending[i].message; !m.Transient {
			ids = append(ids, m.ID())
		}
	}
	for _, id := range slices.Backward(ids) { // Count the oldest message last, so that a full list drops it last.
		s.attemptAt(id)
	}
}

// Crashes returns the crash counts of the delivered messages in list, keyed by index in list. It omits messages without a
// count.
func (m *Member) Crashes(list []journal.Message) (counts map[int]int) {
	for i := 0; m.countsCrashes && i < len(list); i++ {
		s := m.group.shards[ShardOf(&list[i], m.token.Shards)]
		if len(s.attempts) == 0 {
			continue
		}
		id := list[i].ID()
		k := slices.IndexFunc(s.attempts, func(a attempt) bool { return a.ID == id })
		if k < 0 {
			continue
		}
		if counts == nil {
			counts = map[int]int{}
		}
		counts[i] = s.attempts[k].Count
	}
	return counts
}
