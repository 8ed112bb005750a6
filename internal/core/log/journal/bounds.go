package journal

import (
	"time"

	"hearsay/internal/core/log/lack"
)

// timeBounds contains the time range that a reader has asked for, and records whether the reader
// received all messages in that range. The zero value is a range without limits.
type timeBounds struct {
	hasEnd bool // the reader has an end time
	// end is the reader's end time, as a duration since the peer started. For each publisher, the
	// reader stops before the first message that was published after end.
	end time.Duration
	// asOf is the moment for which the read must be complete: the reader gets all messages in its
	// range that the neighbors have at asOf. If a reader asks at 10:00 for the messages up to 9:00,
	// asOf is 10:00. If it asks for those up to 11:00, asOf is 11:00.
	asOf        time.Duration
	someStopped bool // the reader has reached the end time in at least one origin; see readUpTo.stopped

	hasStart bool          // the reader has a start time
	start    time.Duration // the start time, as a duration since the peer started
	askedAt  time.Duration // when the reader was created with its start time

	hasVerdict bool        // the peer was asked at least once whether more messages may arrive
	drained    bool        // the last Read returned all available messages; the reader may still wait for more
	incomplete lack.Cause  // why the reader may have missed messages of its range; empty if it missed none
	absent     lack.Absent // the unreachable peers, if incomplete is lack.Unreached or lack.Vanished
}

// setEnd sets the reader's end time.
func (b *timeBounds) setEnd(end, now time.Duration) {
	b.hasEnd = true
	b.end = end
	b.asOf = max(end, now)
}

// beginsAfter reports whether a reader with a start time skips e, a message whose publication time
// is only an estimate (e.Held > 0). It skips e if the estimate is before its start, unless e may
// have been published after the reader was created. So a wrong estimate cannot hide a new message.
//
// For example, a reader asks at 10:00 for the messages since 9:00. It skips one that is probably
// from 8:00 and certainly from before 9:30. It gets one that is probably from 8:00 but may be from
// 10:05.
func (b *timeBounds) beginsAfter(e *Entry) bool {
	return b.hasStart && e.estimatedPublished() < b.start && e.Published < b.askedAt
}

// endsBefore reports whether the reader has an end time that is earlier than published.
func (b *timeBounds) endsBefore(published time.Duration) bool {
	return b.hasEnd && published > b.end
}

// needsVerdict reports whether the caller should now ask the broadcast layer if more messages of
// the reader's time range may arrive. The first query is due as soon as the end time has passed,
// because a neighbor may leave before a long read finishes. Later queries wait until the reader has
// read all available messages.
func (b *timeBounds) needsVerdict(now time.Duration) bool {
	return b.hasEnd && now >= b.end && (!b.hasVerdict || b.drained)
}

// takeVerdict applies the broadcast layer's answer to whether more messages may arrive, and reports
// whether the read has ended. If so, it records why the result may be incomplete. atEnd means that
// the reader is not waiting for backfill. lost means that the reader was notified of a loss.
func (b *timeBounds) takeVerdict(verdict lack.Verdict, atEnd, lost bool) (ended bool) {
	b.hasVerdict = true
	// A reader that waits for backfill normally does not end. But if verdict.Cause says that the
	// backfill cannot arrive, the reader ends without the messages that follow the missing range.
	// Its position stays before them, so a later read gets them.
	if !b.drained || verdict.Wait || verdict.Cause == "" && !atEnd {
		return false
	}
	switch {
	case b.incomplete.IsFault():
	case verdict.Cause.IsFault(): // Readers fail for such a cause, so no other may hide it.
		b.incomplete = verdict.Cause
		b.absent = verdict.Absent
	case b.incomplete != "":
	case lost:
		b.incomplete = lack.Lost
	case verdict.Vanished != "":
		b.incomplete = lack.Vanished
		b.absent = lack.Absent{Unlisted: verdict.Vanished}
	default:
		b.incomplete = verdict.Cause
	}
	return true
}
