package roll

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// An answer can overtake the messages of its peer, as when that has just returned with a backlog. So the answer to a call for a read
// has the peer's newest high-water marks, and the read waits until the log has reached them.

const (
	// maxMarks is how many high-water marks an answer has of the peer's own runs, and how many of other publishers. The oldest are
	// left out. The rumors of a link that is behind still tell of those (package plumtree).
	maxMarks = 16
	// markTimeout is how long a read waits while no message arrives that brings the log nearer to an answer's marks. The broadcast
	// waits as long for a message that no neighbor offers.
	markTimeout = 30 * time.Second

	// plainAnswer answers a call that is not for a read. A read would take an empty text for the answer of release 0.6.0, which has no marks.
	plainAnswer = "{}"
)

// question is the text of a call for a read. Release 0.6.0 ignores it, and answers without a text.
type question struct {
	Caller wire.ID       `json:"caller"`
	At     time.Duration `json:"at"` // since the caller's start
}

// answer is the text of the answer to a question.
type answer struct {
	question
	Marks []mark `json:"marks,omitempty"`
}

// mark is the last message that a peer has of a publisher.
type mark struct {
	Publisher uint64 `json:"p"`
	Seq       uint64 `json:"seq"`
	AgeMS     int64  `json:"age_ms"`
}

// answered is a peer's last answer to this one.
type answered struct {
	calledAt  time.Time // when the call was made; zero without an answer
	writtenAt time.Time // when the answer was published
	marks     []mark

	lacked     uint64    // how many messages the log lacked up to those marks, when that was last looked at
	progressAt time.Time // when that last changed
}

func (q question) text() []byte {
	text, _ := json.Marshal(q) // strings and numbers cannot fail
	return text
}

func (r *Roster) answerForRead(now time.Time, call []byte) {
	var a answer
	if json.Unmarshal(call, &a.question) != nil || len(a.Caller) > len(r.peer.ID) {
		return
	}
	a.Marks = r.newestMarks(now)
	text, _ := json.Marshal(a) // strings and numbers cannot fail
	r.post(AnswerTopic, text)
}

func (r *Roster) newestMarks(now time.Time) []mark {
	log := r.peer.Log
	var own, others []mark
	for id := range log.Ends() {
		publisher := journal.Publisher(id)
		o := log.OriginOf(publisher)
		if o == nil || !r.keeps(now, o.Published) { // the origins of transient messages are not in this log
			continue
		}
		m := mark{Publisher: publisher, Seq: o.Upto, AgeMS: (log.Instant(now) - o.Published).Milliseconds()}
		if o.Name == r.peer.Name {
			own = append(own, m)
		} else {
			others = append(others, m)
		}
	}
	if max(len(own), len(others)) > maxMarks {
		r.limits["roster-marks"]++
	}
	return append(newest(own), newest(others)...)
}

func newest(marks []mark) []mark {
	slices.SortFunc(marks, func(a, b mark) int {
		return cmp.Or(cmp.Compare(a.AgeMS, b.AgeMS), cmp.Compare(a.Publisher, b.Publisher))
	})
	return marks[:min(len(marks), maxMarks)]
}

// keeps reports whether a message that was published at a time is within the limits of this peer's log.
func (r *Roster) keeps(now time.Time, published time.Duration) bool {
	log := r.peer.Log
	return log.Instant(now)-published < r.peer.Retain && published > log.Horizon()
}

func (r *Roster) takeAnswer(now time.Time, m *journal.Message) {
	last := r.check.answers[m.Name]
	if last == nil {
		return
	}
	var a answer
	calledAt := r.check.calledAt // An answer without a text does not say which call it is for.
	if len(m.Text) > 0 {
		if json.Unmarshal(m.Text, &a) != nil || a.Caller != r.peer.ID || len(a.Marks) > 2*maxMarks {
			return
		}
		calledAt = r.started.Add(a.At)
	}
	if !calledAt.After(last.calledAt) || calledAt.After(now) {
		return
	}
	last.calledAt = calledAt
	last.writtenAt = now
	last.marks = a.Marks
	r.check.wakeAt = now
}

// judgeMarks says whether the log has the messages of a time up to the marks of an answer.
func (r *Roster) judgeMarks(now time.Time, a *answered, q lack.Query) lack.Verdict {
	log := r.peer.Log
	var lacked uint64
	needed := false
	for _, m := range a.marks {
		published := log.Instant(a.writtenAt) - time.Duration(min(max(m.AgeMS, 0), wire.MaxTTL.Milliseconds()))*time.Millisecond
		var upto uint64
		passed := false // The log has a message of this publisher from after the end of the read.
		if o := log.OriginOf(m.Publisher); o != nil && o.Upto > 0 {
			upto = o.Upto
			passed = o.Published > q.Until
		}
		if upto < m.Seq && r.keeps(now, published) {
			lacked += m.Seq - upto
			needed = needed || !passed && published >= q.Since
		}
	}
	if lacked != a.lacked {
		a.lacked = lacked
		a.progressAt = now
	}
	switch {
	case !needed:
		return lack.Verdict{}
	case now.Sub(a.progressAt) < markTimeout:
		return lack.Verdict{Wait: true}
	}
	return lack.Verdict{Cause: lack.Unreached}
}
