package group

import (
	"slices"

	"hearsay/internal/core/log/journal"
)

// A member that calls Attempt before each message saves a record for each. One with many messages in flight, as an MQTT client has,
// counts afterward instead, and only the deliveries that have ended in a crash. Both use the same count in the shard's record.

// CountCrashes has the member count a crash at its oldest unconfirmed message if it is put out for its silence. It also enables Crashes.
func (m *Member) CountCrashes() { m.countsCrashes = true }

// Crash counts a crash at the oldest count unconfirmed messages, since any of them may be its cause. It then ends the member.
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

// blame counts an attempt at the oldest count messages that the holder has taken. A transient one does not come again.
func (s *shard) blame(count int) {
	var ids []string
	for i := 0; count > 0 && len(ids) < maxAttempts; i++ {
		p := &s.pending[i]
		if !p.taken {
			continue
		}
		count--
		if !p.message.Transient {
			ids = append(ids, p.message.ID())
		}
	}
	for _, id := range slices.Backward(ids) { // A full list drops what was counted first.
		s.attemptAt(id)
	}
}

// Crashes returns the counts of those among the member's taken messages that have one, by their index in the list.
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
