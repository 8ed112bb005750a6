package journal

import (
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// The date of a message decides which readers get it and when it expires. It is later than the best guess of the publication, by
// Entry.Held, wherever that guess might cost a reader the message:
//
//   - A folder that returns holds the local messages that no neighbor had confirmed (package segment).
//   - A peer takes a message at its latest possible date if a neighbor's date rests on a guess (package loss).
//
// Readers are shown the best guess. Their order, reads by time, times to live and the table of values go by it too.

// catchUpAfter is how far the neighbors' confirmations must have lagged before their catching up is worth a record of its own.
// On a sound link they lag by the time between two pings, which is a second.
const catchUpAfter = 5 * time.Second

// custody is how far neighbors have confirmed the local messages: those of this peer, and those that senders have handed to it.
type custody struct {
	unshared time.Duration // no neighbor has confirmed the local messages that are dated at this time or later
	behind   time.Duration // by how much the wall clock was behind the folder's times at the start
	holds    bool          // the folder has messages that have not aged by an outage
}

// guess is the best guess of when the message was published.
func (e *Entry) guess() time.Duration { return e.Published - e.Held }

// guess is that of its last message.
func (o *Origin) guess() time.Duration { return o.Published - o.lastHeld }

// Unshared is the date from which no neighbor has confirmed the local messages.
func (g *Log) Unshared() time.Time { return g.clock.started.Add(g.store.custody.unshared) }

// Shared says that a neighbor has all messages that were dated before a time. Each local message saves that with itself. It takes a
// record of its own only if the next start would otherwise hold many messages for nothing, or if the peer is leaving.
func (g *Log) Shared(until time.Duration, leaving bool) {
	c := &g.store.custody
	if until <= c.unshared {
		return
	}
	if leaving || until-c.unshared > catchUpAfter {
		g.evidence.SaveAgain()
	}
	c.unshared = until
}

// isUnshared reports whether the next start may hold the last message of an origin.
func (c *custody) isUnshared(o *Origin) bool { return o.Local && o.Published >= c.unshared }

// HasNeighbors says whether the peer has a neighbor now.
func (g *Log) HasNeighbors(linked bool) { g.evidence.HasNeighbors(linked) }

// LearnDoubt adds a neighbor's note of the kind loss.NoteDoubt to what that neighbor has said of its dates.
func (g *Log) LearnDoubt(theirs *loss.Doubts, note wire.Note, arrived time.Time) {
	g.evidence.LearnDoubt(theirs, note, arrived)
}

// Date returns the date at which the log takes a message that a neighbor has dated.
func (g *Log) Date(theirs *loss.Doubts, o *Origin, seq uint64, published time.Duration) time.Duration {
	if o.Own || published > 0 && !theirs.Concern(published) {
		return published
	}
	return g.evidence.Date(theirs, o.progress(), seq, published)
}

// DateNote is Date for a neighbor's note that names a message.
func (g *Log) DateNote(theirs *loss.Doubts, note wire.Note, arrived time.Time) wire.Note {
	return g.evidence.DateNote(g.store.view(), theirs, note, arrived)
}

// DateClock corrects a neighbor's first reading of a clock, whose note may have been on its way for so long.
func (g *Log) DateClock(note wire.Note, onItsWay time.Duration) wire.Note {
	return g.evidence.DateClock(note, onItsWay)
}

// Dated says that the log takes or learns of a message that is new to it, at a date which Date has moved forward by so much.
func (g *Log) Dated(o *Origin, seq uint64, date, moved time.Duration) {
	if moved > 0 || date < 0 {
		g.evidence.Dated(&o.claim, seq, date, moved)
	}
}

// followStep tells the evidence of a wall clock that was set forward, as far as the saver follows it.
func (g *Log) followStep(ahead time.Duration) {
	if step := ahead - g.store.custody.behind; step >= segment.ClockStepMin {
		g.evidence.OutageWasLonger(step.Round(time.Second))
	}
}
