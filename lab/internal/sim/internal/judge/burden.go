package judge

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/lab/internal/sim/budget"
)

// This file counts what readers and workers put up with, whether or not an allowance excuses it. A
// wait counts from the last fault or repair at the earliest, so that it is the peers' own delay.

// Burden returns what users have met. It is called when the run has ended.
func (w *World) Burden() budget.Counts {
	counts := w.burden
	for _, r := range w.readers {
		if r.warnings > 0 && r.hasAll() {
			counts[budget.FalseAlarms] += r.warnings
		}
	}
	if c := w.crew; c != nil && c.warnings > 0 && c.hasDoneAll() {
		counts[budget.FalseAlarms] += c.warnings
	}
	return counts
}

// anyMessage reports whether some published message matches.
func (w *World) anyMessage(matches func(sentMessage) bool) bool {
	for k, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			if matches(sentMessage{k, uint64(i + 1)}) {
				return true
			}
		}
	}
	return false
}

// hasAll reports whether the reader has got every message that it has asked for.
func (r *Reader) hasAll() bool {
	return !r.w.anyMessage(func(x sentMessage) bool {
		return (r.history || r.w.message(x).accepted() > r.began) && !r.has(x.speaker, x.seq)
	})
}

// began returns when the group was first created, or the present time if it has not been.
func (c *crew) began() time.Duration {
	began := c.w.now
	for _, s := range c.starts {
		if s.writer != nil {
			began = min(began, s.written)
		}
	}
	return began
}

// hasDoneAll reports whether the group has done every job since it was created.
func (c *crew) hasDoneAll() bool {
	began := c.began()
	return !c.w.anyMessage(func(x sentMessage) bool {
		return c.isJob(x) && c.w.message(x).accepted() > began && c.isRead(x, c.admissions) && !c.done(x)
	})
}

// countRead counts the delivery of x. It is called before the reader's record has x.
func (r *Reader) countRead(x sentMessage, m *journal.Message) {
	w := r.w
	if r.has(x.speaker, x.seq) {
		w.burden[budget.Duplicates]++
		return
	}
	published := w.message(x).At
	if !r.history {
		w.burden.NoteAge(r.began-published, m.Late)
	}
	due := max(published, r.stay().began, w.lastFault)
	w.burden[budget.MessageWait] += r.waits.End(x.speaker, due, w.now)
}

// countJob counts the delivery of job x. It is called before the group's record has that delivery.
func (c *crew) countJob(x sentMessage, next *handling) {
	w := c.w
	if len(c.work[x]) > 0 {
		w.burden[budget.RepeatedJobs]++
		return
	}
	published := w.message(x).At
	w.burden.NoteAge(c.began()-published, next.late)
	due := max(published, next.by.joined, w.lastFault)
	w.burden[budget.JobWait] += c.waits.End(x.speaker, due, w.now)
}

// countValue counts the delivery of a value that is newer than the reader's last one of its topic.
func (r *ValueReader) countValue(x *write) {
	w := r.host.w
	w.countSkipped(r.last[x.topic], x)
	w.burden[budget.ValueWait] += r.waits.End(x.topic, max(x.at, r.began, w.lastFault), w.now)
}

// countSkipped counts the writes between two that a reader has got in a row. The first may be nil.
func (w *World) countSkipped(last, next *write) {
	if last == nil {
		return
	}
	for _, x := range w.values.byTopic[next.topic] {
		if x.beats(last) && next.beats(x) {
			w.burden[budget.SkippedValues]++
		}
	}
}
