package rounds

import (
	"cmp"
	"hash/fnv"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// A peer knows that its table is partial if a neighbor disappears before it has sent all its
// values. Any other peer that declared its table complete would pass that state on to the whole
// mesh. So all loading peers relay the name of the awaited machine, and only that machine may be the
// first to declare its table complete. The wait has one end for all, so relaying does not extend it.

const (
	// noteAwaits says that the machine whose name has the hash Subject has values that the sender
	// lacks. The sender waits for it for another Age.
	noteAwaits wire.NoteKind = "awaits"
	// maxAwaited limits the awaited machines. It is more than a peer has links by default. At the
	// limit, the wait that ends first is dropped, which cannot make a table complete sooner.
	maxAwaited = 16
)

// machine is the hash of a peer's name. Unlike the peer's ID, it stays the same across a restart.
type machine uint64

func machineOf(name string) machine {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return machine(hash.Sum64())
}

// wait is the wait for one machine.
type wait struct {
	machine machine
	until   time.Duration
}

// awaited lists the absent machines that have values which this mesh lacks.
type awaited struct {
	waits   []wait // waits includes those that have ended, so that a late echo does not renew them.
	changes int    // changes counts the additions to waits.
	isSelf  bool   // A neighbor awaits this machine.
}

// add records a wait, and reports whether it is new. An echo of a known wait ends later by its
// transit time, and is ignored.
func (a *awaited) add(w wait) bool {
	if w.until <= a.untilFor(w.machine)+sourceLostAfter {
		return false
	}
	a.waits = slices.DeleteFunc(a.waits, func(old wait) bool { return old.machine == w.machine })
	a.waits = append(a.waits, w)
	slices.SortStableFunc(a.waits, func(x, y wait) int { return cmp.Compare(y.until, x.until) })
	a.waits = a.waits[:min(len(a.waits), maxAwaited)]
	if !slices.Contains(a.waits, w) {
		return false
	}
	a.changes++
	return true
}

// untilFor returns when the wait for m ends.
func (a *awaited) untilFor(m machine) time.Duration {
	for _, w := range a.waits {
		if w.machine == m {
			return w.until
		}
	}
	return longAgo
}

// awaitsUntil returns when this peer stops waiting for absent machines. An awaited machine that has
// returned with saved values waits for none.
func (c *completion) awaitsUntil() time.Duration {
	if len(c.awaited.waits) == 0 || c.awaited.isSelf && c.restored {
		return longAgo
	}
	return c.awaited.waits[0].until
}

// awaitIfAhead begins to wait for the neighbor on l, whose link has ended, if that neighbor may
// return with values that this peer lacks.
func (r *Rounds) awaitIfAhead(l *link, how Ending) {
	c := &r.completion
	mayReturn := how.Broke || how.AmongDisks
	if c.complete || !mayReturn || !l.capable || !l.hasNews() {
		return
	}
	// A machine that has run alone is not complete until it has synced with its first neighbor.
	// Its digest does not show which of the two lacks values, but an unfinished round does.
	hasMore := l.ask.open && (l.ask.gained || r.table.Len() == 0)
	isBestKnown := c.distance == unreachable && l.received.distance == unreachable && r.now >= c.awaitsUntil()
	if l.received.distance == 0 || hasMore && isBestKnown {
		c.awaited.add(wait{l.machine, r.now + sourceMemory})
		c.awaited.isSelf = false
	}
}

// onAwaits adopts a neighbor's wait.
func (r *Rounds) onAwaits(l *link, note wire.Note) {
	c := &r.completion
	if c.complete || l.visitor {
		return
	}
	w := wait{machine(note.Subject), r.now + min(note.Age, sourceMemory)}
	if c.awaited.add(w) && w.machine == r.self {
		c.awaited.isSelf = true
	}
}

// awaitsNeighbor reports whether the neighbor on l is an awaited machine. A name that this peer has
// too identifies no machine.
func (r *Rounds) awaitsNeighbor(l *link) bool {
	return l.machine != r.self && r.now < r.completion.awaited.untilFor(l.machine)
}

// awaitsNotes returns the notes for the current waits, unless the neighbor on l has them already.
func (r *Rounds) awaitsNotes(l *link) (notes []wire.Note) {
	c := &r.completion
	known := l.awaitedChanges == c.awaited.changes
	l.awaitedChanges = c.awaited.changes
	if known || c.leaving {
		return nil
	}
	for _, w := range c.awaited.waits {
		if r.now < w.until {
			notes = append(notes, wire.Note{Kind: noteAwaits, Subject: uint64(w.machine), Age: w.until - r.now})
		}
	}
	return notes
}
