package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
)

// Evidence is what a peer knows about the mesh's past, apart from the messages in its log. All
// times in it are durations since the peer's start.
type Evidence struct {
	timing.Timeline

	// informedAt is when a neighbor first told this peer how far back the mesh's knowledge goes. It
	// is timing.Never until then.
	informedAt time.Duration
	joined     bool // the peer is part of a mesh; if false, every position is trusted without checks

	limits    limits            // the size limits of the tables in this struct
	overflows map[string]uint64 // how often each limit was reached

	coverage  coverage    // since when every message is either available or known to be missing
	absences  absences    // messages that exist but that this peer does not have
	watermark watermark   // the newest publication time among the entries that full tables have dropped
	forgotten lastNumbers // the last sequence numbers of the publishers that the log has forgotten
	disks     disks       // which peers have a data folder, and whether this peer's last stop may have lost messages

	site       Site       // tells which machines are missing; nil if that is unknown
	continuity continuity // whether other peers kept running while this one was down

	clocks     timing.Clocks       // the mesh clocks, which convert the times in readers' positions
	late       timing.LateArrivals // messages that arrived long after they were published
	lateAt     time.Duration       // when a message last arrived late at this peer
	doubts     timing.Doubts       // the uncertainty of the publication times in the log
	correction timing.Correction   // how much the peer underestimated its last downtime
	suspicions timing.Suspicions   // which resumed readers may have skipped a message because its date was wrong
	exposure   exposure            // the latest time before this run at which a reader may have started here
	boot       boot                // the boot of this peer's machine, if the shell knows it
	identity   Identity            // the identity of this peer's data folder

	news       []fact        // the updates that are queued for sending to the neighbors
	mustResend bool          // the field news has overflowed, so the whole state must be sent again
	resendAt   time.Duration // the earliest time at which all evidence may be sent again
	reviewAt   time.Duration // when to check for absent messages and to send the queued facts
	syncAt     time.Duration // when to send the oldest clock to the neighbors again
	revision   uint64        // increases whenever the evidence that is saved to disk may have changed
	saveAgain  uint64        // the number of calls of SaveAgain, which forces a save of unchanged evidence

	readerWaited    bool          // some resumed reader has had to wait for information from neighbors
	readerWaitsTill time.Duration // when to wake the waiting reader that resumed last
}

// New returns the evidence for a peer that has just started. retain is the peer's retention time.
func New(started time.Time, retain time.Duration) Evidence {
	return Evidence{
		Timeline:   timing.NewTimeline(started, retain),
		late:       timing.NewLateArrivals(),
		lateAt:     timing.LongAgo,
		limits:     defaultLimits,
		watermark:  watermark{at: timing.LongAgo, surprisedAt: timing.LongAgo, redatedTo: timing.LongAgo},
		informedAt: timing.Never,
		exposure:   exposure{until: timing.LongAgo, estimatedUntil: timing.LongAgo, endedAt: timing.LongAgo},
		disks:      disks{disklessAt: timing.LongAgo, lastSaved: timing.LongAgo},
		reviewAt:   timing.Never,
		syncAt:     syncEvery,
	}
}

// Join records that the peer is part of a mesh, and starts the peer's own mesh clock.
func (e *Evidence) Join(self uint64) {
	e.joined = true
	e.clocks.Start(self)
	e.continuity.own = self
}

// Evicted records that the log has evicted messages.
func (e *Evidence) Evicted() { e.revision++ }

// Swept records that the log has checked for expired messages. It schedules a check of the messages
// that the peer is waiting for, because those may have expired too.
func (e *Evidence) Swept() {
	e.revision++
	e.late.MergeOlderThan(e.Now() - 2*e.Retention())
	e.reviewIn(0)
}

// Review schedules a check for messages that were announced but have not arrived. News performs the
// check.
func (e *Evidence) Review() { e.reviewIn(newsDelay) }

func (e *Evidence) reviewIn(d time.Duration) { e.reviewAt = min(e.reviewAt, e.Now()+d) }

// Deadline returns when the caller must next call News and let waiting readers try again. The zero
// time means never.
func (e *Evidence) Deadline() time.Time {
	next := e.reviewAt
	if e.readerWaited {
		for _, at := range []time.Duration{e.readerWaitsTill, discoveryFor, evidenceFor} {
			if e.Now() < at {
				next = min(next, at)
			}
		}
	}
	if next == timing.Never {
		return time.Time{}
	}
	return e.Started().Add(next)
}
