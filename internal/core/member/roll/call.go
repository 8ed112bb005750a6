package roll

import (
	"math/rand/v2"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// These are the topics of a roll call's transient messages. Their payloads are defined in answer.go.
const (
	CallTopic   = "$hearsay/roll/call"
	AnswerTopic = "$hearsay/roll/answer"
	callTopics  = "$hearsay/roll/+"
)

const (
	// callAfter delays a roll call, the broadcast request that every machine must answer, so that links can heal first. Then
	// only machines that stay unreachable count as missing.
	callAfter = 2 * time.Second
	// callSpread is the maximum random delay that is added to a roll call. If several peers plan a call at the same moment, the
	// first peer makes it and the others cancel theirs.
	callSpread = 3 * time.Second
	// callEvery is the minimum interval between roll calls in a mesh with unstable links. Each call makes every peer send a
	// message to every other peer.
	callEvery = 10 * time.Second
	// AnswerWithin is how long a roll call waits for answers. A slower machine is marked as missing, and then rewrites its
	// record.
	AnswerWithin = 2 * time.Second
)

// Call decides when this peer makes a roll call, and collects the answers. The zero value is idle.
type Call struct {
	doubtedAt time.Time // when this peer first suspected that a machine is missing; zero if no call is planned
	prompt    bool      // the call is planned because a link ended or the peer started
	dueAt     time.Time // when the planned call is due
	lastAt    time.Time // when any peer last made a roll call
	open      *Result   // the call that is waiting for answers, or nil
}

// Result describes a roll call and its answers.
type Result struct {
	DoubtedAt time.Time // machines that have not answered count as missing since this time
	Prompt    bool      // DoubtedAt is when the absence may have started; if false, it was noticed by chance
	CalledAt  time.Time
	Answered  Runs // the peers that have answered
}

// Doubt plans a roll call, because a machine may have just gone missing.
func (c *Call) Doubt(now time.Time, rng *rand.Rand) {
	if !c.doubtedAt.IsZero() && c.prompt {
		return
	}
	c.doubtedAt = now
	c.prompt = true
	wait := max(callAfter, callEvery-now.Sub(c.lastAt))
	c.dueAt = now.Add(wait + time.Duration(rng.Int64N(int64(callSpread))))
}

// Suspect plans a roll call, because a machine has been missing for an unknown time. The call is scheduled later than any
// that Doubt plans. So a peer that has lost its link to the machine calls first, and records the more accurate start of the
// absence.
func (c *Call) Suspect(now time.Time) {
	if c.doubtedAt.IsZero() {
		c.doubtedAt = now
		c.prompt = false
		c.dueAt = now.Add(callEvery + callSpread + 2*AnswerWithin)
	}
}

// Called records that another peer has made a roll call. That cancels this peer's planned call, unless the other call may have
// been sent before this peer's suspicion arose.
func (c *Call) Called(now time.Time) {
	c.lastAt = now
	if now.Sub(c.doubtedAt) >= callAfter/2 {
		c.doubtedAt = time.Time{}
	}
}

// Answered records that a machine has answered the current roll call.
func (c *Call) Answered(id wire.ID, name string) {
	if c.open != nil && len(c.open.Answered) < values.MaxRoster {
		c.open.Answered[id] = name
	}
}

// Deadline returns when Advance must be called next. The zero time means never.
func (c *Call) Deadline() time.Time {
	switch {
	case c.open != nil:
		return c.open.CalledAt.Add(AnswerWithin)
	case !c.doubtedAt.IsZero():
		return c.dueAt
	}
	return time.Time{}
}

// Advance starts or ends a roll call if that is due. It returns the result of a call that has just ended, or nil. The function
// send must publish the call, or return false if no call is needed.
func (c *Call) Advance(now time.Time, send func() bool) *Result {
	if due := c.Deadline(); due.IsZero() || now.Before(due) {
		return nil
	}
	if ended := c.open; ended != nil {
		c.open = nil
		return ended
	}
	doubtedAt := c.doubtedAt
	c.doubtedAt = time.Time{}
	if send() {
		c.open = &Result{DoubtedAt: doubtedAt, Prompt: c.prompt, CalledAt: now, Answered: Runs{}}
		c.lastAt = now
	}
	return nil
}

// MarkVersion returns the version with which to overwrite a machine's record to mark it as missing. record is the current
// version, and the highest version wins. The result is only slightly higher, so the machine's own next write beats it: that
// write adds the record's age in milliseconds. The result grows with the number of answers, so if both sides of a partition
// mark a record, the larger side wins.
func (r *Result) MarkVersion(record uint64) uint64 { return record + 1 + uint64(len(r.Answered)) }
