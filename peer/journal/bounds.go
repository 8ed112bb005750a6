package journal

import (
	"time"

	"hearsay/internal/lack"
)

// timeBounds is where a reader ends, and whether it has had all of its time. The zero value has no end.
type timeBounds struct {
	hasEnd      bool          // the reader has an end
	end         time.Duration // the end, in the log's time: it stops each origin before its first message that was published later
	asOf        time.Duration // it gets what the neighbors have at this time: the later of its end and when that was set
	someStopped bool          // it has stopped some origin at the end: see readUpTo.stopped

	hasStart bool          // the reader has asked for the messages since a time
	start    time.Duration // that time
	askedAt  time.Duration // when it asked

	hasVerdict bool        // it has asked reading.judge whether more messages of its time may come
	drained    bool        // the last Read has left nothing that the reader could read, but it may wait for more
	incomplete lack.Cause  // why the reader may not have had all; empty if it has
	absent     lack.Absent // the peers that cause lack.Unreached
}

// setEnd gives the reader an end.
func (b *timeBounds) setEnd(end, now time.Duration) {
	b.hasEnd = true
	b.end = end
	b.asOf = max(end, now)
}

// beginsAfter reports whether a held message is from before the start of a read by time, by the best guess. One that may have been
// published since the read began is not left out for a guess.
func (b *timeBounds) beginsAfter(e *Entry) bool {
	return b.hasStart && e.guess() < b.start && e.Published < b.askedAt
}

// endsBefore reports whether a time is beyond the end.
func (b *timeBounds) endsBefore(published time.Duration) bool {
	return b.hasEnd && published > b.end
}

// needsVerdict reports whether it is time to ask if more may come. The first verdict is not put off until the reader is drained, since
// a neighbor may be gone when a long read ends.
func (b *timeBounds) needsVerdict(now time.Duration) bool {
	return b.hasEnd && now >= b.end && (!b.hasVerdict || b.drained)
}

// takeVerdict reports whether the reader has ended, and then notes why it may not have had all. atEnd says that it waits for no
// history, and lost that it was told of a loss.
func (b *timeBounds) takeVerdict(verdict lack.Verdict, atEnd, lost bool) (ended bool) {
	b.hasVerdict = true
	// Where nothing can come, the reader ends before the messages that wait behind a hole. Its position then loses none of them.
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
