package journal

import (
	"time"

	"hearsay/internal/core/log/lack"
)

// timeBounds holds the time range that a reader has asked for, and records whether the reader received all messages in that
// range. The zero value is a range without limits.
type timeBounds struct {
	hasEnd bool // the reader has an end time
	// end is the end time, in log time. For each origin, the reader stops before the first message published after end.
	end time.Duration
	// asOf is the later of end and the time at which end was set. The reader gets the messages that the neighbors have at asOf.
	asOf        time.Duration
	someStopped bool // the reader has reached the end time in at least one origin; see readUpTo.stopped

	hasStart bool          // the reader has a start time
	start    time.Duration // the start time, in log time
	askedAt  time.Duration // when the reader was created with its start time

	hasVerdict bool        // reading.judge has been asked at least once whether more messages may arrive
	drained    bool        // the last Read returned all available messages; the reader may still wait for more
	incomplete lack.Cause  // why the reader may have missed messages of its range; empty if it missed none
	absent     lack.Absent // the unreachable peers, if incomplete is lack.Unreached
}

// setEnd sets the reader's end time.
func (b *timeBounds) setEnd(end, now time.Duration) {
	b.hasEnd = true
	b.end = end
	b.asOf = max(end, now)
}

// beginsAfter reports whether the reader's start time is later than the estimated publication time of e. It is for messages
// whose date was moved forward (Entry.Held). It returns false if e may have been published after the read began, because an
// estimate is no reason to skip such a message.
func (b *timeBounds) beginsAfter(e *Entry) bool {
	return b.hasStart && e.estimatedPublished() < b.start && e.Published < b.askedAt
}

// endsBefore reports whether the reader has an end time that is earlier than published.
func (b *timeBounds) endsBefore(published time.Duration) bool {
	return b.hasEnd && published > b.end
}

// needsVerdict reports whether the caller should now ask reading.judge if more messages may arrive. The first query does not
// wait until the reader is drained, because a neighbor may have left by the time that a long read finishes.
func (b *timeBounds) needsVerdict(now time.Duration) bool {
	return b.hasEnd && now >= b.end && (!b.hasVerdict || b.drained)
}

// takeVerdict applies an answer of reading.judge, and reports whether the read has ended. If so, it records why the result may
// be incomplete. atEnd means that the reader is not waiting for backfill. lost means that the reader was notified of a loss.
func (b *timeBounds) takeVerdict(verdict lack.Verdict, atEnd, lost bool) (ended bool) {
	b.hasVerdict = true
	// If the missing messages cannot arrive, the reader ends without the messages that are blocked behind the hole. Its position
	// stays before the blocked messages, so a later read still gets them.
	if !b.drained || verdict.Wait || verdict.Cause == "" && !atEnd {
		return false
	}
	switch {
	case b.incomplete != "":
	case lost:
		b.incomplete = lack.Lost
	default:
		b.incomplete = verdict.Cause
		b.absent = verdict.Absent
	}
	return true
}
