package loss

import (
	"math"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// Package timing has the rules of the mesh clocks. This file exchanges the clocks with the neighbors.

func clockFact(kind wire.NoteKind, c timing.Clock) fact {
	return fact{kind: kind, subject: c.ID, at: c.Zero, second: c.LastUsed}
}

func (e *Evidence) usedClockFacts() (facts []fact) {
	for _, c := range e.clocks.Used() {
		facts = append(facts, clockFact(wire.NoteUsed, c))
	}
	return facts
}

// trustedClock returns the clock with the given ID, and whether it is reliable enough to convert a position's times.
func (e *Evidence) trustedClock(id uint64) (timing.Clock, bool) {
	return e.clocks.Trusted(id, e.limits.clocks, e.disks.inMesh)
}

// keepPrivate stores a clock that only this peer's readers use. If the list is full, the new clock is dropped and counted.
func (e *Evidence) keepPrivate(c timing.Clock) {
	if full := e.clocks.KeepPrivate(c, maxClocks); full {
		e.overflow(limitClocks)
	}
}

// learnClock processes a neighbor's report of the oldest clock that it knows, and forwards the report if this peer adopts it.
func (e *Evidence) learnClock(c timing.Clock) {
	// Existing positions that refer to the clock must use the new reading too. The report is no use of the clock.
	if e.clocks.IsUsed(c.ID) {
		e.keepClock(timing.Clock{ID: c.ID, Zero: c.Zero, LastUsed: math.MinInt64})
	}
	if e.clocks.Adopt(c, e.Now()) {
		e.share(clockFact(wire.NoteClock, c))
	}
}

// DateClock corrects a wire.NoteUsed for its time in transit, which may have been as long as onItsWay. It changes the note only
// if this peer does not know the note's clock yet.
func (e *Evidence) DateClock(note wire.Note, onItsWay time.Duration) wire.Note {
	if note.Kind == wire.NoteUsed {
		note.Age += e.clocks.TransitAllowance(note.Subject, onItsWay)
	}
	return note
}

// OldestClock is the clock to which new positions refer.
func (e *Evidence) OldestClock() timing.Clock { return e.clocks.Oldest() }

// UseClock returns the clock for a new position, and makes sure that the other peers remember that clock.
func (e *Evidence) UseClock() timing.Clock {
	c := e.clocks.Oldest()
	if e.joined && !e.clocks.IsUsed(c.ID) {
		c.LastUsed = e.Now()
		e.keepClock(c)
		e.reviewIn(0) // the reader may resume at a neighbor immediately
	}
	return c
}

// keepClock remembers a clock to which a position refers, and forwards it to the neighbors if it is new.
func (e *Evidence) keepClock(c timing.Clock) {
	kept, isNews, full := e.clocks.Keep(c, e.Now(), e.limits.clocks, e.disks.inMesh)
	if full {
		e.overflow(limitClocks)
	}
	if isNews {
		e.share(clockFact(wire.NoteUsed, kept))
	}
}

// repeatClocks sends the clocks that are due to the neighbors a second time, and returns when the next repeat is due.
func (e *Evidence) repeatClocks() (next time.Duration) {
	due, next := e.clocks.Repeats(e.Now(), e.disks.inMesh)
	for _, c := range due {
		e.share(clockFact(wire.NoteUsed, c))
	}
	return next
}

// takeJump adopts a neighbor's reading of a clock if the clock has jumped forward. Positions depend on the reading, so the peer
// sends and saves a jump immediately.
func (e *Evidence) takeJump(kind wire.NoteKind, c timing.Clock) {
	if e.clocks.TakeJump(c, e.disks.inMesh) {
		e.SaveAgain()
		e.share(clockFact(kind, c))
		e.reviewIn(0)
	}
}
