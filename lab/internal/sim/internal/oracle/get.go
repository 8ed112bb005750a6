package oracle

import (
	"fmt"
	"slices"
	"time"
)

// This file has the rules for `get`, and for the admission to a group, which needs the same values.

const (
	// savedWithin is how soon a value that a peer gives is on its disk. A peer syncs each second.
	savedWithin = 3 * time.Second

	// sourceAwaitedFor is how long a new peer waits for the rest of its values, as the manual says.
	sourceAwaitedFor = 10 * time.Minute
)

// table records the answers of one machine to `get`. A version is the number of a write to a
// topic, from 1.
type table struct {
	installedAt time.Duration
	wasComplete bool          // The peer has once answered without `alone`.
	completeAt  time.Duration // When it first did.
	refuses     bool          // The peer has not answered the last request.
	askedAt     time.Duration // The time of that request.

	given  map[*topic]sighting // The newest version that the peer has given.
	saved  map[*topic]int      // The newest version that it has given for savedWithin.
	common map[*topic]int      // The version that all other machines had when this one was installed.
}

// sighting is the first time at which a peer gave a version.
type sighting struct {
	version int
	at      time.Duration
}

func (o *Oracle) newTable() table {
	common := map[*topic]int{}
	for _, t := range o.topics {
		common[t] = len(t.writes)
		for _, m := range o.machines {
			common[t] = min(common[t], m.table.leastVersion(t))
		}
	}
	return table{installedAt: o.now(), given: map[*topic]sighting{}, saved: map[*topic]int{}, common: common}
}

// leastVersion returns the oldest version of t that the machine may pass on in a complete table.
func (b *table) leastVersion(t *topic) int {
	if !b.wasComplete {
		return b.common[t]
	}
	return b.saved[t]
}

// version returns the newest version that has the given text, or 0.
func (t *topic) version(text string) int {
	for i, m := range slices.Backward(t.writes) {
		if m.text == text {
			return i + 1
		}
	}
	return 0
}

// CutPower records that the machine has lost power. A new folder may not have saved yet that it has
// had all values. It then starts as a new one again, and must not serve what may be a part of them.
func (m *Machine) CutPower() {
	b := &m.table
	b.wasComplete = b.wasComplete && m.oracle.now()-b.completeAt >= savedWithin
}

// Remove records that an operator has removed a machine, and so has chosen to do without its values.
func (o *Oracle) Remove() {
	for _, m := range o.machines {
		clear(m.table.common)
	}
}

// Answer records an answer to `get`, which maps topics to their texts.
func (m *Machine) Answer(values map[string]string, alone bool) *Breach {
	m.countAnswer(values)
	b := &m.table
	b.refuses = false
	if !alone && !b.wasComplete {
		b.wasComplete = true
		b.completeAt = m.oracle.now()
		breach := m.checkFirstAnswer(values)
		if breach != nil {
			return breach
		}
	}
	now := m.oracle.now()
	for _, t := range m.oracle.topics {
		version := t.version(values[t.name])
		switch given := b.given[t]; {
		case values[t.name] == "": // The peer may never have had the topic.
		case version != given.version || !m.hasRunSince(given.at):
			b.given[t] = sighting{version, now}
		case now-given.at >= savedWithin:
			b.saved[t] = version
		}
		breach := m.checkFresh(t, version)
		if breach != nil {
			return breach
		}
	}
	return nil
}

// checkFirstAnswer checks that a new peer, in its first run, has all of the site's common values or
// none. It has none if it has met only other new peers.
func (m *Machine) checkFirstAnswer(values map[string]string) *Breach {
	var has, lacks *topic
	for _, t := range m.oracle.topics {
		switch version := t.version(values[t.name]); {
		case version < m.table.common[t]:
			lacks = t
		case version == m.table.common[t] && values[t.name] != "":
			has = t
		}
	}
	waits := m.hasRunSince(m.table.installedAt) && m.oracle.now()-m.table.installedAt < sourceAwaitedFor
	if has == nil || lacks == nil || !waits {
		return nil
	}
	return &Breach{"partial", fmt.Sprintf("the new %s answers without `alone`, and has %s but not %s", m.name, has.name, lacks.name)}
}

// checkFresh checks that no write after the given version is overdue at the machine.
func (m *Machine) checkFresh(t *topic, version int) *Breach {
	o := m.oracle
	for _, write := range t.writes[version:] {
		if !m.table.wasComplete || !write.acknowledged || !write.publisher.reaches(m) {
			continue
		}
		limit, passed := o.overdue(write.acknowledgedAt, o.urgentBytes())
		if passed {
			return &Breach{"stale", fmt.Sprintf("%s does not give %.40q for %s, although it could reach the writer for %v", m.name, write.text, t.name, limit)}
		}
	}
	return nil
}

// Refuse records that the peer does not answer `get`.
func (m *Machine) Refuse() *Breach {
	m.countGet(true)
	m.table.refuses = true
	limit, passed := m.oracle.overdue(m.since, m.oracle.urgentBytes())
	if !passed || !m.table.wasComplete {
		return nil
	}
	return &Breach{"unanswered", fmt.Sprintf("%s does not answer `get` %v after the last start or fault", m.name, limit)}
}

// KeepOut records that a member of the group has tried in vain to join since the given time.
func (m *Machine) KeepOut(since time.Duration) *Breach {
	limit, passed := m.oracle.overdue(max(since, m.table.completeAt), m.oracle.urgentBytes())
	if !passed || !m.table.wasComplete {
		return nil
	}
	return &Breach{"unadmitted", fmt.Sprintf("%s has not admitted a member of the group for %v", m.name, limit)}
}

// Unanswered checks that each running peer that has once answered `get` answers it in the end.
func (o *Oracle) Unanswered() *Breach {
	for _, m := range o.machines {
		if m.state.Running && m.table.wasComplete && m.table.refuses {
			return &Breach{"unanswered", fmt.Sprintf("%s does not answer `get`", m.name)}
		}
	}
	return nil
}
