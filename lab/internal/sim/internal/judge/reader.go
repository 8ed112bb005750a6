package judge

import (
	"fmt"
	"hash/maphash"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/lab/internal/sim/budget"
)

// Reader is the judge's record of a program that reads at one peer after another, and resumes from its saved position.
// It holds the messages and loss reports that the program got, independently of the peers. contract.go checks that
// record.
type Reader struct {
	name string
	w    *World
	at   *Host // It is nil while the reader is disconnected.

	began   time.Duration
	left    time.Duration  // When the reader last disconnected.
	history bool           // The reader asked for messages from before its start.
	heard   []hearing      // What the reader has read, indexed by publisher.
	here    map[int]uint64 // For each publisher, the last sequence number read at the current peer.
	gaps    uint64         // The number of gaps that the current peer has reported.
	gapAt   time.Duration  // When the reader last got a gap. It is negative if it never has.
	gapDue  bool           // No delivered message has had its Gap flag set since that gap, so the next peer must report the gap again.

	warnings int64             // How many gaps and counts of missed messages the reader has got.
	waits    budget.Waits[int] // By the index of the publisher.

	counts
	evidence
}

// NewReader records a reader that has not started.
func (w *World) NewReader(name string) *Reader {
	r := &Reader{name: name, w: w, began: -1, gapAt: -1}
	w.readers = append(w.readers, r)
	return r
}

// NoteBegin records that the reader is about to open its first subscription, at h.
func (r *Reader) NoteBegin(h *Host, history bool) {
	r.began = r.w.now
	r.history = history
	// No peer can know what was published before the oldest peer started.
	r.stays = []stay{{began: r.began, unclear: r.history, gapAt: -1}}
	r.noteStart(h)
}

// NoteResume records that the reader is about to resume at h, from a saved position.
func (r *Reader) NoteResume(h *Host, position string) {
	r.noteResume(h)
	r.notePosition(h, position)
	r.w.armed.Note("twice", !r.full)
}

// NoteRefusal records that h has refused the reader's position, which is a violation.
func (r *Reader) NoteRefusal(h *Host, err error) {
	r.violate(h, nil, 0, "position", fmt.Sprintf("cannot resume: %v", err))
}

// NoteSubscribed records that the reader has a subscription at h, which begins with the given counts of losses.
func (r *Reader) NoteSubscribed(h *Host, missed, gaps uint64) {
	r.at = h
	r.here = map[int]uint64{}
	r.takeRepeats(missed, gaps)
}

// NoteFirstPoll records that the reader has taken what its new subscription had at once.
func (r *Reader) NoteFirstPoll() {
	if len(r.stays) > 1 {
		r.w.armed.Note("invented", r.isAtBound())
	}
}

// takeRepeats is called when the reader has subscribed. A loss counts as reported only once a delivered message carries
// it in its Missed or Gap field. The new subscription must repeat all other losses. takeRepeats checks that, and keeps
// the repeats from counting as new losses.
func (r *Reader) takeRepeats(missed, gaps uint64) {
	r.counted = r.unshown
	r.gaps = 0
	if r.gapDue {
		r.gaps = 1
		r.gapAt = r.w.now
	}
	if missed < r.counted || gaps < r.gaps {
		r.violate(r.at, nil, 0, "silent", "has resumed, but its new subscription does not repeat a loss that no delivered message has reported yet")
	}
}

// NoteDisconnect records that the reader saves its position and leaves its peer.
func (r *Reader) NoteDisconnect() {
	r.noteLeave()
	r.left = r.w.now
	r.at = nil
	r.announced = nil
}

// NoteMissed records the subscription's total of missed messages, and returns how many of them are new. If some are,
// the caller must report the messages that came with the count, and then call JudgeMissed.
func (r *Reader) NoteMissed(total uint64) uint64 {
	n := max(total, r.counted) - r.counted
	if n > 0 {
		r.warnings++
		r.counted += n
		r.missed += n
		r.countedIn = len(r.stays)
		r.unshown += n
	}
	return n
}

// JudgeMissed checks the count that NoteMissed has recorded.
func (r *Reader) JudgeMissed() {
	r.noteMissed()
	r.judgeMissed()
}

// NoteGaps records the subscription's total of gaps and the cause of the latest one. It reports whether a gap is new.
func (r *Reader) NoteGaps(total uint64, cause journal.GapCause) bool {
	if total <= r.gaps {
		return false
	}
	r.warnings++
	r.gaps = total
	r.gapAt = r.w.now
	r.gapDue = true
	r.noteGap(cause)
	if cause == journal.GapGone {
		r.noteGone()
	}
	return true
}

// NoteRead records a message. It checks that the message was published, is unchanged, and arrives once and in order. It
// returns the publisher's index in the ledger, or false if the message is not in the ledger.
func (r *Reader) NoteRead(m *journal.Message) (speaker int, ok bool) {
	l := &r.w.Ledger
	k, known := l.byName[m.Origin]
	if !known || m.Seq == 0 || m.Seq > uint64(len(l.Speakers[k].Messages)) {
		r.violate(r.at, nil, 0, "unexpected", fmt.Sprintf("reads %s, which no peer published", m.ID()))
		return 0, false
	}
	s := l.Speakers[k]
	if k >= len(r.heard) {
		r.heard = append(r.heard, make([]hearing, len(l.Speakers)-len(r.heard))...)
	}
	r.countRead(sentMessage{k, m.Seq}, m)
	heard := &r.heard[k]
	switch {
	case s.Messages[m.Seq-1].text != maphash.Bytes(l.seed, m.Text):
		r.violate(r.at, s, m.Seq, "unexpected", fmt.Sprintf("reads number %d of %s with another text", m.Seq, s.name))
	case m.Missed > r.unshown:
		r.violate(r.at, s, m.Seq, "invented", fmt.Sprintf("reads number %d of %s with more missed than its subscription counts", m.Seq, s.name))
	case m.Seq > heard.last && r.isBeforeStart(sentMessage{k, m.Seq}):
		r.violate(r.at, s, m.Seq, "old", fmt.Sprintf("reads number %d of %s, which its first peer had before it began", m.Seq, s.name))
	case m.Seq <= heard.last && m.Seq > r.here[k] && r.mayRepeat(m, &s.Messages[m.Seq-1]):
	case m.Seq <= heard.last && r.at.disk.mayTakeAgain(&s.Messages[m.Seq-1]):
	case heard.has(m.Seq):
		r.violate(r.at, s, m.Seq, "twice", fmt.Sprintf("reads number %d of %s twice", m.Seq, s.name))
	case m.Seq < heard.last:
		r.violate(r.at, s, m.Seq, "order", fmt.Sprintf("reads number %d of %s after number %d", m.Seq, s.name, heard.last))
	case m.Seq > heard.last+1:
		heard.gaps = append(heard.gaps, gap{heard.last + 1, m.Seq - 1})
		r.judgePassed(k, heard.gaps[len(heard.gaps)-1])
	}
	heard.last = max(heard.last, m.Seq)
	r.here[k] = m.Seq
	r.unshown -= min(m.Missed, r.unshown)
	r.gapDue = r.gapDue && !m.Gap
	return k, true
}

func (r *Reader) has(speaker int, seq uint64) bool {
	return speaker < len(r.heard) && r.heard[speaker].has(seq)
}

func (r *Reader) violate(h *Host, s *Speaker, seq uint64, rule, what string) {
	r.w.violateAt(h, s, seq, rule, r.name+" "+what)
}
