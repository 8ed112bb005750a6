package api

import (
	"slices"
	"sync"
	"time"

	"hearsay/peer/node"
)

// maxDropRuns is how many runs of dropped requests a feed remembers until they are acknowledged.
// Beyond that, the oldest run is acknowledged together with the next one.
const maxDropRuns = 1 << 16

// isExpiredRequest reports whether line is a request whose sender has stopped waiting. line must be dated.
func isExpiredRequest(line *Line, now time.Time) bool {
	return !line.Kept && !now.Before(line.Expires) && node.ReplyTopic(line.AllHeaders()) != ""
}

// carriedLosses has the reports of lost messages that the next message of their kind must carry.
type carriedLosses struct {
	missed, transientMissed uint64
	gap                     bool
}

// takeFrom keeps the reports of a message that is dropped.
func (l *carriedLosses) takeFrom(m *Message) {
	l.missed += m.Missed
	l.transientMissed += m.TransientMissed
	l.gap = l.gap || m.Gap
}

func (l *carriedLosses) giveTo(m *Message) {
	if m.Transient {
		m.TransientMissed += l.transientMissed
		l.transientMissed = 0
		return
	}
	m.Missed += l.missed
	m.Gap = m.Gap || l.gap
	l.missed = 0
	l.gap = false
}

// dropTally translates the caller's count of messages to the peer's, which includes the requests
// that the feed has dropped. Its methods are safe for concurrent use.
type dropTally struct {
	mu       sync.Mutex
	returned uint64    // the number of messages that Next has returned
	handled  uint64    // the highest count that the caller has acknowledged
	runs     []dropRun // oldest first; at most the first one is at or before handled
	untold   bool      // the last run has grown since it was last acknowledged
}

// A dropRun stands for requests that were dropped in a row.
type dropRun struct {
	after uint64 // the number of messages that were returned before the run
	total uint64 // the number of dropped requests, up to the end of the run
}

func (t *dropTally) noteReturned() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.returned++
}

func (t *dropTally) noteDropped() {
	t.mu.Lock()
	defer t.mu.Unlock()
	run := dropRun{after: t.returned, total: 1}
	if last := len(t.runs) - 1; last >= 0 {
		run.total += t.runs[last].total
		if t.runs[last].after == run.after {
			t.runs = t.runs[:last]
		}
	}
	t.runs = append(t.runs[max(0, len(t.runs)+1-maxDropRuns):], run)
	t.untold = true
}

// translate returns the peer's count for the first messages that were returned. It includes the
// dropped requests that directly follow them.
func (t *dropTally) translate(messages uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	passed := slices.IndexFunc(t.runs, func(run dropRun) bool { return run.after > messages })
	if passed < 0 {
		passed = len(t.runs)
	}
	var dropped uint64
	if passed > 0 {
		dropped = t.runs[passed-1].total
	}
	if t.handled <= messages && messages <= t.returned { // The peer refuses a count that is too high.
		t.handled = messages
		t.untold = t.untold && passed < len(t.runs)
		t.runs = t.runs[max(0, passed-1):]
	}
	return messages + dropped
}

// due reports whether only dropped requests await their acknowledgement, which the caller therefore
// will not send. It also returns the caller's count.
func (t *dropTally) due() (messages uint64, isDue bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.handled, t.untold && t.handled == t.returned
}

// drop replaces an expired request with a notice.
func (f *Feed) drop(request Message) Line {
	f.losses.takeFrom(&request)
	if f.stream != "" {
		f.tally.noteDropped()
	}
	return Line{Message: Message{Position: request.Position}, Expired: &request}
}

// acknowledgeDropped keeps dropped requests from filling a group member's window, and from counting
// as a reader's backlog.
func (f *Feed) acknowledgeDropped() {
	if messages, isDue := f.tally.due(); isDue {
		_ = f.Handled(f.ctx, messages, "") // The peer ends the stream of a member that stays silent.
	}
}
