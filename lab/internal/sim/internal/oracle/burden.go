package oracle

import (
	"slices"
	"time"

	"hearsay/lab/internal/sim/budget"
)

// This file counts what users put up with while no rule is broken. A wait counts from the last
// change of a machine at the earliest, as the time limits do.

// Burden returns what users have met so far. Warnings are not part of it.
func (o *Oracle) Burden() budget.Counts { return o.burden }

// Connect records that the reader, or a member of the group, has subscribed again.
func (r *Reader) Connect() { r.connectedAt = r.oracle.now() }

// count counts the delivery of m. It is called before the reader's record has m.
func (r *Reader) count(m *Message, late bool) {
	o := r.oracle
	repeats, wait := budget.Duplicates, budget.MessageWait
	if r.isGroup {
		repeats, wait = budget.RepeatedJobs, budget.JobWait
	}
	if r.got[m] {
		o.burden[repeats]++
		return
	}
	if m.acknowledged {
		o.burden.NoteAge(r.askedAt-m.acknowledgedAt, late)
	}
	due := max(m.sentAt, r.askedAt, r.connectedAt, o.changedAt())
	o.burden[wait] += r.waits.End(m.publisher, due, o.now())
}

// countAnswer counts an answer to `get`. It is called before the machine's record has that answer.
func (m *Machine) countAnswer(values map[string]string) {
	o := m.oracle
	stale := false
	for _, t := range o.topics {
		version := t.version(values[t.name])
		if values[t.name] != "" && version < m.table.given[t].version {
			o.burden[budget.BackwardValues]++
		}
		inReach := func(write *Message) bool { return write.acknowledged && write.publisher.reaches(m) }
		stale = stale || slices.ContainsFunc(t.writes[version:], inReach)
	}
	m.countGet(stale)
}

// countGet counts the time since the previous `get` as a wait, if this one was refused or stale.
func (m *Machine) countGet(inVain bool) {
	o := m.oracle
	if inVain {
		o.burden[budget.ValueWait] += int64(o.now() - max(m.table.askedAt, o.changedAt()))
	}
	m.table.askedAt = o.now()
}

// changedAt returns when users last changed a machine.
func (o *Oracle) changedAt() time.Duration {
	if len(o.periods) == 0 {
		return 0
	}
	return o.periods[len(o.periods)-1].from
}
