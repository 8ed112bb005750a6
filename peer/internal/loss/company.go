package loss

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Two peers that see only each other cannot tell that from a mesh of two, unless they remember a third. So a peer remembers the
// names of a few neighbors, in its data folder too. It misses one that has left without a goodbye, while it has too few others.
// A peer with enough neighbors misses none: in a large mesh links move all the time, and that says nothing about their peers.

const (
	// maxCompany is how many names are remembered. One that is missed is enough, and each makes the saved record longer.
	maxCompany = 4
	// unnoticedFor is how long before its link ended a neighbor's messages may have stopped coming. A cut takes three seconds to
	// show, and the rest is for queues.
	unnoticedFor = time.Minute
	// noteNeighbor is only saved, and never sent. Subject is the hash of a neighbor's name.
	noteNeighbor wire.NoteKind = "neighbor"
)

// company is the neighbors that a peer remembers.
type company struct {
	names       []uint64      // hashes, in the order in which they were met
	missed      bool          // one of them is not a neighbor now, and the peer has too few
	missedSince time.Duration // when that began
	restored    bool          // it has been missed since the start, so it may have messages of any time before
}

// Company is the evidence of who belongs to the mesh.
type Company Evidence

// Present takes the names of the present neighbors, and whether they are as many as the peer wants. A neighbor that has been missed
// for as long as a message is waited for is forgotten.
func (e *Company) Present(names []uint64, enough bool) {
	c := &e.company
	absent := func(name uint64) bool { return !slices.Contains(names, name) }
	if e.Overdue() {
		c.names = slices.DeleteFunc(c.names, absent)
		e.revision++
	}
	for _, name := range names {
		if len(c.names) < maxCompany && !slices.Contains(c.names, name) {
			c.names = append(c.names, name)
			e.revision++
		}
	}
	if !c.missed {
		c.missedSince = e.now
	}
	c.missed = !enough && slices.ContainsFunc(c.names, absent)
	c.restored = c.restored && c.missed
}

// Goodbye forgets a neighbor that has stopped cleanly, since it has handed on what it had. Present follows.
func (e *Company) Goodbye(name uint64) {
	e.company.names = slices.DeleteFunc(e.company.names, func(other uint64) bool { return other == name })
	e.revision++
}

// Misses reports whether a former neighbor is out of reach.
func (e *Company) Misses() bool { return e.company.missed }

// MissedFrom is the time from which on a neighbor that is out of reach may have messages that this peer lacks. It is never if
// there is no such neighbor.
func (e *Company) MissedFrom() time.Duration {
	switch c := &e.company; {
	case !c.missed:
		return never
	case c.restored:
		return LongAgo
	default:
		return c.missedSince - unnoticedFor
	}
}

// Overdue reports whether Present is due, although no link has changed.
func (e *Company) Overdue() bool { return e.company.missed && e.now-e.company.missedSince > maxWait }

func (c *company) facts() (facts []fact) {
	for _, name := range c.names {
		facts = append(facts, fact{kind: noteNeighbor, subject: name})
	}
	return facts
}

// restore takes a saved name. The peer has no neighbor yet.
func (c *company) restore(name uint64) {
	if len(c.names) < maxCompany {
		c.names = append(c.names, name)
		c.missed = true
		c.restored = true
	}
}
