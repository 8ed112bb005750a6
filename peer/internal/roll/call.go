package roll

import (
	"math/rand/v2"
	"time"

	"hearsay/peer/internal/values"
)

// The transient messages of a roll call. answer.go has their texts.
const (
	CallTopic   = "$hearsay/roll/call"
	AnswerTopic = "$hearsay/roll/answer"
	callTopics  = "$hearsay/roll/+"
)

const (
	// callAfter gives the links time to heal, so that only those are missed that stay away.
	callAfter = 2 * time.Second
	// callSpread keeps apart the peers that have a doubt at the same moment: the first one calls, and the others need not.
	callSpread = 3 * time.Second
	// callEvery bounds the calls of a mesh whose links come and go. Each makes every peer send to every other.
	callEvery = 10 * time.Second
	// AnswerWithin is how long a call waits. A machine that is slower is marked, and writes its record again.
	AnswerWithin = 2 * time.Second
)

// Call decides when this peer calls the roll, and collects the answers. The zero value has nothing to do.
type Call struct {
	doubtedAt time.Time // when the doubt arose that the next call is to settle; zero without one
	prompt    bool      // that doubt arose when a link ended or the peer started
	dueAt     time.Time // of that call
	lastAt    time.Time // when any peer last called
	open      *Result   // the call that waits for its answers, or nil
}

// Result is a call and its answers.
type Result struct {
	DoubtedAt time.Time // since when those who have not answered count as missing
	Prompt    bool      // an absence may have begun only then. Otherwise it was noticed by chance
	CalledAt  time.Time
	Answered  map[string]bool // by name
}

// Doubt says that a machine may be missing from now on.
func (c *Call) Doubt(now time.Time, rng *rand.Rand) {
	if !c.doubtedAt.IsZero() && c.prompt {
		return
	}
	c.doubtedAt = now
	c.prompt = true
	wait := max(callAfter, callEvery-now.Sub(c.lastAt))
	c.dueAt = now.Add(wait + time.Duration(rng.Int64N(int64(callSpread))))
}

// Suspect says that a machine has been missing for an unknown time. The call is later than any that a Doubt causes, since a peer
// that has lost a link to the machine can date the absence.
func (c *Call) Suspect(now time.Time) {
	if c.doubtedAt.IsZero() {
		c.doubtedAt = now
		c.prompt = false
		c.dueAt = now.Add(callEvery + callSpread + 2*AnswerWithin)
	}
}

// Called says that another peer calls the roll. That settles a doubt, unless the call may be older.
func (c *Call) Called(now time.Time) {
	c.lastAt = now
	if now.Sub(c.doubtedAt) >= callAfter/2 {
		c.doubtedAt = time.Time{}
	}
}

// Answered says that a machine is there.
func (c *Call) Answered(name string) {
	if c.open != nil && len(c.open.Answered) < values.MaxRoster {
		c.open.Answered[name] = true
	}
}

// Deadline is when Advance is due, or zero.
func (c *Call) Deadline() time.Time {
	switch {
	case c.open != nil:
		return c.open.CalledAt.Add(AnswerWithin)
	case !c.doubtedAt.IsZero():
		return c.dueAt
	}
	return time.Time{}
}

// Advance does what is due. Send publishes a call, and reports false if there is no need for one. The result is that of a call that
// has ended, or nil.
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
		c.open = &Result{DoubtedAt: doubtedAt, Prompt: c.prompt, CalledAt: now, Answered: map[string]bool{}}
		c.lastAt = now
	}
	return nil
}

// MarkVersion is the version of a mark on a record. It loses to whatever the machine itself writes later, since that is ahead by the
// record's age in milliseconds. Of two marks, that of the larger part of a split mesh wins.
func (r *Result) MarkVersion(record uint64) uint64 { return record + 1 + uint64(len(r.Answered)) }
