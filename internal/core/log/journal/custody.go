package journal

import (
	"time"

	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/log/segment"
	"hearsay/internal/core/wire"
)

// Each message in the log has a date, Entry.Published. The date decides which readers get the message and when it expires.
// Usually the date is the estimated publication time. Where a wrong estimate could make a reader skip the message, the date is
// later than the estimate, by Entry.Held. There are two such cases:
//
//   - A peer restarts from its data folder. It moves the dates of the local messages that no neighbor had acknowledged forward
//     by the downtime. This is called a hold (package segment).
//   - A neighbor's date for a message is only an estimate. The peer then uses the latest possible date (package loss).
//
// Readers see the estimated publication time, not the date. The order of delivery, reads by time, TTLs and the table of values
// also use the estimate.

// catchUpAfter decides when Log.Shared has a note written to disk: when the acknowledged time advances by more than this in one
// step. On a healthy link it advances by the ping interval, which is one second.
const catchUpAfter = 5 * time.Second

// custody tracks how far neighbors have acknowledged the local messages. A message is local if this peer published it, or if a
// sender handed it over to this peer.
type custody struct {
	unshared time.Duration // no neighbor has acknowledged the local messages dated at or after this time
	behind   time.Duration // how far the wall clock was behind the data folder's timestamps at startup
	holds    bool          // the data folder has messages whose dates were moved forward by a downtime
}

// estimatedPublished returns the estimated publication time of the message.
func (e *Entry) estimatedPublished() time.Duration { return e.Published - e.Held }

// estimatedPublished returns the estimated publication time of the origin's last message.
func (o *Origin) estimatedPublished() time.Duration { return o.Published - o.lastHeld }

// Unshared returns the date from which on no neighbor has acknowledged the local messages.
func (g *Log) Unshared() time.Time { return g.clock.started.Add(g.store.custody.unshared) }

// Shared records that a neighbor has all messages dated before until. Normally that time reaches the disk in the record of the
// next local message. Shared has a separate note written if the peer is leaving, or if the next startup would otherwise treat
// many acknowledged messages as unacknowledged.
func (g *Log) Shared(until time.Duration, leaving bool) {
	step := g.store.custody.acknowledge(until)
	if step > catchUpAfter || leaving && step > 0 {
		g.evidence.SaveAgain()
	}
}

// acknowledge records that a neighbor has all messages dated before until. It returns how far the acknowledged time advanced.
func (c *custody) acknowledge(until time.Duration) (step time.Duration) {
	if until <= c.unshared {
		return 0
	}
	step = until - c.unshared
	c.unshared = until
	return step
}

// restore sets the state that the data folder reports at startup.
func (c *custody) restore(unshared, behind time.Duration) {
	*c = custody{unshared: unshared, behind: behind}
}

// noteHold records that the data folder has a message whose date was moved forward by a downtime.
func (c *custody) noteHold() { c.holds = true }

// isUnshared reports whether the last message of o is local and unacknowledged. The next startup may move the date of such a
// message forward.
func (c *custody) isUnshared(o *Origin) bool { return o.Local && o.Published >= c.unshared }

// HasNeighbors records whether the peer currently has a neighbor.
func (g *Log) HasNeighbors(linked bool) { g.evidence.HasNeighbors(linked) }

// LearnDoubt adds a neighbor's note of the kind loss.NoteDoubt to theirs, which records the dates that this neighbor has only
// estimated.
func (g *Log) LearnDoubt(theirs *loss.Doubts, note wire.Note, arrived time.Time) {
	g.evidence.LearnDoubt(theirs, note, arrived)
}

// Date returns the date that this log gives to a message, when a neighbor reports the date published for it.
func (g *Log) Date(theirs *loss.Doubts, o *Origin, seq uint64, published time.Duration) time.Duration {
	if o.Own || published > 0 && !theirs.Concern(published) {
		return published
	}
	return g.evidence.Date(theirs, o.progress(), seq, published)
}

// DateNote applies [Log.Date] to the message that a neighbor's note refers to, and returns the corrected note.
func (g *Log) DateNote(theirs *loss.Doubts, note wire.Note, arrived time.Time) wire.Note {
	return g.evidence.DateNote(g.store.view(), theirs, note, arrived)
}

// DateClock corrects the first note about a mesh clock for the note's transit time, which was at most onItsWay.
func (g *Log) DateClock(note wire.Note, onItsWay time.Duration) wire.Note {
	return g.evidence.DateClock(note, onItsWay)
}

// Dated records the date of a new message that the log has received or learned of. moved is how far [Log.Date] has moved that
// date forward.
func (g *Log) Dated(o *Origin, seq uint64, date, moved time.Duration) {
	if moved > 0 || date < 0 {
		g.evidence.Dated(&o.claim, seq, date, moved)
	}
}

// followStep notifies loss.Evidence that the wall clock was set forward. Like the saver, it ignores small steps, and the part of
// a step that only makes up for a clock that was behind at startup.
func (g *Log) followStep(ahead time.Duration) {
	if step := ahead - g.store.custody.behind; step >= segment.ClockStepMin {
		g.evidence.OutageWasLonger(step.Round(time.Second))
	}
}
