package watch

import (
	"hash/crc32"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// The lab reads each peer's values from its table. Deliveries cannot tell them: a value also comes from a disk, or from a
// neighbor's table.

const (
	// maxTopics is how many topics are compared one by one: those that were set last. Of the others only a checksum is kept.
	maxTopics = 32
	// maxWrites is how many of a topic's newest writes are remembered, to show what was replaced.
	maxWrites = 5
	// maxValue is how many bytes of a value are shown.
	maxValue = 80
)

// table is what the lab read of a peer's values.
type table struct {
	asked   tableQuestion
	entries map[string]entry // of the topics that were watched then; the zero entry is no value
	count   int              // of all its values
	sum     uint32           // likewise
}

// entry is a value, named by the message that set it.
type entry struct {
	id, text, by string
	set          time.Time
}

// tableQuestion is how far a peer was when it was asked for its table. The answer is at least as new.
type tableQuestion struct {
	number, run int
	holds       uint64 // as the place counts
	writes      uint64 // likewise
}

// topic is one whose values are compared.
type topic struct {
	name   string
	writes []*message // the newest last
}

func (m *Model) topicIndex(name string) int {
	return slices.IndexFunc(m.topics, func(t *topic) bool { return t.name == name })
}

// watchWrite notes that a peer has a kept message. Its topic takes the place of the one that was set longest ago.
func (m *Model) watchWrite(p *place, msg *message) {
	p.writes++
	if msg.watched {
		return
	}
	msg.watched = true
	t := &topic{name: msg.topic}
	if i := m.topicIndex(msg.topic); i >= 0 {
		t = m.topics[i]
		m.topics = slices.Delete(m.topics, i, i+1)
	}
	t.writes = append(t.writes[max(0, len(t.writes)-maxWrites+1):], msg)
	m.topics = slices.Insert(m.topics[:min(len(m.topics), maxTopics-1)], 0, t)
}

// askTable is called before a peer is asked for its table.
func (m *Model) askTable(number int) tableQuestion {
	p := m.known(number)
	if p == nil {
		return tableQuestion{}
	}
	return tableQuestion{number: number, run: p.Run, holds: p.holds, writes: p.writes}
}

// takeTable takes a peer's values.
func (m *Model) takeTable(q tableQuestion, values []fleet.Message) {
	p := m.known(q.number)
	if p == nil || p.Run != q.run || p.table != nil && p.table.asked.run == q.run && p.table.asked.holds > q.holds {
		return
	}
	t := &table{asked: q, entries: map[string]entry{}, count: len(values)}
	for _, watched := range m.topics {
		t.entries[watched.name] = entry{}
	}
	for i := range values {
		v := &values[i]
		t.sum += crc32.ChecksumIEEE([]byte(v.Topic + " " + v.ID))
		if _, watched := t.entries[v.Topic]; !watched {
			if len(m.topics) == maxTopics {
				continue
			}
			m.topics = append(m.topics, &topic{name: v.Topic})
		}
		set, _ := time.Parse(time.RFC3339Nano, v.Time) // without it, the value counts as the oldest
		t.entries[v.Topic] = entry{id: v.ID, text: quantity.Cut(v.Text, maxValue), by: v.Name, set: set}
	}
	p.table = t
}

// hasValues reports whether there is a reason to read tables.
func (m *Model) hasValues() bool {
	return len(m.topics) > 0 || slices.ContainsFunc(m.places, func(p *place) bool { return p.said.values > 0 })
}

// tableStale reports whether a peer's table is known to have changed since it was read.
func (p *place) tableStale() bool {
	return p.table == nil || p.table.asked.run != p.Run || p.table.asked.writes != p.writes
}

// value is what a peer's table had for a topic. False says that the lab has not read that.
func (p *place) value(topic string) (e entry, known bool) {
	if p.table != nil {
		e, known = p.table.entries[topic]
	}
	return e, known
}
