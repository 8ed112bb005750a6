package loss

import (
	"math"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// A mesh clock counts the time since some peer started, and all peers share it. A saved position
// names such a clock, so that another peer can convert its times although their wall clocks differ.
// Package timing has the rules. This file exchanges the clocks' readings with the neighbors.

func clockFact(kind wire.NoteKind, c timing.Clock) fact {
	return fact{kind: kind, subject: c.ID, at: c.Zero, second: c.LastUsed}
}

func (e *Evidence) usedClockFacts() (facts []fact) {
	for _, c := range e.clocks.Used() {
		facts = append(facts, clockFact(wire.NoteUsed, c))
	}
	return facts
}

// trustedClock returns the clock with the given ID, and whether it is reliable enough to convert a
// position's times.
func (e *Evidence) trustedClock(id uint64) (timing.Clock, bool) {
	return e.clocks.Trusted(id, e.limits.clocks, e.disks.inMesh)
}

// keepPrivate stores an unreliable reading of a clock, such as one restored after a very long
// downtime. This peer converts positions with it, but does not send it to neighbors. If the list is
// full, the new clock is dropped and counted.
func (e *Evidence) keepPrivate(c timing.Clock) {
	if full := e.clocks.KeepPrivate(c, maxClocks); full {
		e.overflow(limitClocks)
	}
}

// learnClock processes a neighbor's report of the oldest clock that it knows, and forwards the
// report if this peer adopts it.
func (e *Evidence) learnClock(c timing.Clock) {
	// If saved positions refer to this clock, update the reading that is kept for them. Do not
	// update LastUsed, because no new position was made.
	if e.clocks.IsUsed(c.ID) {
		e.keepClock(timing.Clock{ID: c.ID, Zero: c.Zero, LastUsed: math.MinInt64})
	}
	if e.clocks.Adopt(c, e.Now()) {
		e.share(clockFact(wire.NoteClock, c))
	}
}

// DateClock corrects a neighbor's reading of a clock (wire.NoteUsed) for the note's time in
// transit, which was at most onItsWay. A delayed reading is too low, so positions would seem too
// recent, and their readers would skip messages. The note changes only if the clock is new to this
// peer.
func (e *Evidence) DateClock(note wire.Note, onItsWay time.Duration) wire.Note {
	if note.Kind == wire.NoteUsed {
		note.Age += e.clocks.TransitAllowance(note.Subject, onItsWay)
	}
	return note
}

// OldestClock is the clock to which new positions refer.
func (e *Evidence) OldestClock() timing.Clock { return e.clocks.Oldest() }

// UseClock returns the clock for a new position, and makes sure that the other peers remember that
// clock.
func (e *Evidence) UseClock() timing.Clock {
	c := e.clocks.Oldest()
	if e.joined && !e.clocks.IsUsed(c.ID) {
		c.LastUsed = e.Now()
		e.keepClock(c)
		e.reviewIn(0) // the reader may resume at a neighbor immediately
	}
	return c
}

// keepClock remembers a clock to which a position refers, and forwards it to the neighbors if it is
// new.
func (e *Evidence) keepClock(c timing.Clock) {
	kept, isNews, full := e.clocks.Keep(c, e.Now(), e.limits.clocks, e.disks.inMesh)
	if full {
		e.overflow(limitClocks)
	}
	if isNews {
		e.share(clockFact(wire.NoteUsed, kept))
	}
}

// repeatClocks sends some clocks' readings to the neighbors a second time, in case the first note
// was delayed. It returns when to call it again.
func (e *Evidence) repeatClocks() (next time.Duration) {
	due, next := e.clocks.Repeats(e.Now(), e.disks.inMesh)
	for _, c := range due {
		e.share(clockFact(wire.NoteUsed, c))
	}
	return next
}

// takeJump adopts a neighbor's reading of a clock if it is clearly ahead of this peer's reading.
// That happens when this peer has underestimated a downtime. Resuming readers depend on the
// reading, so the peer forwards and saves the correction immediately.
func (e *Evidence) takeJump(kind wire.NoteKind, c timing.Clock) {
	if e.clocks.TakeJump(c, e.disks.inMesh) {
		e.SaveAgain()
		e.share(clockFact(kind, c))
		e.reviewIn(0)
	}
}
