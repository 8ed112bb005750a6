package journal

import (
	"time"

	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/planted"
)

// Package loss decides whether a reader expects a message, and what the reader is told if that
// message is gone. This file gathers the log's facts for both questions, and applies the answers.

// expects reports whether r expects an unread message of m.origin that has the given date.
func (r *Reader) expects(kind loss.Kind, m *readUpTo, published time.Duration) bool {
	facts := r.loss.ExpectFacts(kind, published)
	facts.HasMark = m.marked
	facts.Since = r.sinceFor(m.origin)
	return loss.Expects(&facts)
}

// miss reports to r that the messages of m.origin up to seq are gone, and moves r past them.
// published is the date of message seq. Nothing happens if r has read that message, or does not
// expect it.
func (r *Reader) miss(m *readUpTo, seq uint64, published time.Duration) {
	if !r.expects(loss.Removed, m, published) {
		return
	}
	if !m.marked {
		r.skipBeforeStart(m, seq)
	}
	pastEnd := r.bounds.endsBefore(published)
	if seq <= m.seq || pastEnd && m.stopped {
		return
	}
	publisher := m.origin.publisher
	facts := r.loss.LossFacts(loss.Removed, publisher, published)
	facts.HasLowerBound = m.seq > 0
	facts.PastEnd = pastEnd
	facts.PeerForgotPublisher = m.seq < m.origin.sureFrom
	facts.DroppedMarks = r.loss.DroppedOld()
	facts.OnlyByDoubt = r.expectsByDoubt(m, published) && !r.loss.WasToldOf(publisher, seq)
	if report := loss.Classify(facts); report == loss.Count {
		r.loss.Miss(publisher, m.seq, seq)
	} else {
		r.loss.FlagLoss(report)
	}
	if pastEnd {
		r.stop(m)
		return
	}
	r.pass(publisher, seq, published)
	m.seq = seq
	m.marked = true
}

// skipBeforeStart moves r past the messages of m.origin that are known to be older than its start,
// so that they do not count as missed. On disk it considers only the messages up to last.
func (r *Reader) skipBeforeStart(m *readUpTo, last uint64) {
	if r.Since() >= 0 {
		m.seq = max(m.seq, m.origin.Early)
	}
	for _, run := range m.origin.stock.From(m.seq + 1) {
		newest := time.Duration(run.Newest - r.started.UnixNano())
		if run.Last <= last && !r.owed(m, newest) {
			m.seq = run.Last
		}
	}
}

// expectsByDoubt reports whether r expects a message only because its date, or the start of r, is
// uncertain. For example, r starts at 10:00. A message was probably published at 9:00, but a
// restart has moved its date to 10:05. If the message is gone, r has probably lost nothing.
func (r *Reader) expectsByDoubt(m *readUpTo, published time.Duration) bool {
	if m.marked {
		return false
	}
	estimate := published - m.origin.lastHeld
	redated := !r.owed(m, estimate) || planted.On(planted.DoubtAllDates)
	return redated || r.loss.HasUnknownStartFor(estimate)
}
