package journal

import (
	"maps"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// What a peer knows of the mesh's past, besides the messages in its log, is the concern of package loss. This file hands that
// package the log's events and the neighbors' notes.

// MaxNotes is the most that Notes returns.
const MaxNotes = loss.MaxShortNotes

// Join says that the log belongs to a peer in a mesh, which begins as the given origin. From then on the caller exchanges
// Notes and News with the neighbors, calls Advance whenever time has passed, and has the readers read at each Deadline.
func (g *Log) Join(self wire.Origin) { g.evidence.Join(Publisher(self)) }

// Advance lets time pass.
func (g *Log) Advance(now time.Time) {
	g.evidence.Advance(now)
	if g.lane != nil {
		g.lane.Advance(now)
	}
}

// Deadline is when News must be called next, and the readers must read. The zero time means never.
func (g *Log) Deadline() time.Time { return g.evidence.Deadline() }

// Review has the log soon look for messages that were announced and have not come.
func (g *Log) Review() { g.evidence.Review() }

// News does what is due, and returns the notes for all neighbors.
func (g *Log) News() []wire.Note { return g.evidence.News(g.store.view()) }

// AllNotes returns all that a new neighbor is told.
func (g *Log) AllNotes() []wire.Note { return g.evidence.Notes(g.store.view()) }

// Notes is AllNotes in at most MaxNotes. It names fewer absent messages, so readers at the neighbor are told of more gaps.
func (g *Log) Notes() []wire.Note { return g.evidence.ShortNotes(g.store.view()) }

// Limits returns how often each limit of the log and its evidence has dropped something, by its name.
func (g *Log) Limits() map[string]uint64 {
	counts := maps.Clone(g.evidence.Overflows())
	if g.demand.noRoom == 0 {
		return counts
	}
	if counts == nil {
		counts = map[string]uint64{}
	}
	counts[limitNoRoom] = g.demand.noRoom
	return counts
}

// ShrinkLimits gives every table of evidence, and every position, room for so many entries: 2 to 16. It is for simulators, whose
// short runs then cross those limits. It is called before the log is used.
func (g *Log) ShrinkLimits(entries int) {
	entries = min(max(entries, 2), 16)
	g.evidence.Shrink(entries)
	g.reading.tracker.positionRoom = entries
}

// Learn takes a neighbor's note, which arrived at the given time.
func (g *Log) Learn(note wire.Note, arrived time.Time) {
	before := g.AmongDisks()
	g.evidence.Learn(g.store.view(), note, arrived)
	if g.AmongDisks() != before {
		g.store.origins.allowSavedSplits()
	}
}

// LearnGoneThere is Learn for a note that a message is gone, from a neighbor that keeps less than this peer. Another one may have
// the message, so readers are told only if it does not come soon.
func (g *Log) LearnGoneThere(note wire.Note, arrived time.Time) {
	g.evidence.LearnGoneThere(g.store.view(), note, arrived)
}

// LearnUptime takes all that a neighbor without notes tells: when it started. It says nothing of what has expired.
func (g *Log) LearnUptime(started time.Time) { g.evidence.LearnUptime(started) }

// Saves reports whether the log was restored, and so belongs to a peer with a disk.
func (g *Log) Saves() bool { return g.evidence.Saves() }

// AmongDisks reports whether some peer of the mesh has a disk.
func (g *Log) AmongDisks() bool { return g.evidence.AmongDisks() }

// WasLinked reports whether this peer had a neighbor before it last stopped.
func (g *Log) WasLinked() bool { return g.evidence.WasLinked() }

// Met notes that a neighbor is there. The caller says so again and again of one that has no disk.
func (g *Log) Met(hasDisk bool) { g.evidence.Linked(hasDisk) }

// Announced notes that a neighbor has the messages up to seq, which was published at the given time or before. If they never
// come, readers are told.
func (o *Origin) Announced(seq uint64, published time.Duration) {
	if !o.Own && seq > o.Upto {
		o.claim.Announce(seq, published)
	}
}

// originView is a forgotten Origin as package loss sees it.
type originView Origin

func (v *originView) Final() loss.Publisher { return (*Origin)(v).progress() }

func (o *Origin) progress() loss.Publisher {
	return loss.Publisher{
		ID: o.publisher, Slot: o.Slot, Own: o.Own, Last: o.Upto, Published: o.Published, Lost: o.Lost, LostAt: o.RumorAt, Claim: &o.claim,
	}
}

// HeldUp says that a new message may have been published as early as the given time, although it seems younger.
func (g *Log) HeldUp(published, now time.Duration) { g.evidence.Arrived(published, now) }
