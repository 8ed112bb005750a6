package rounds

import (
	"slices"
	"time"
)

// A table is complete once its peer has finished a round with a complete neighbor, or has heard its own digest from one. It stays
// so until it has no room for a value. Complete does not mean fresh: another part of a split mesh may know more.
//
// Some table must be the first. A peer that has not heard of a complete one lately declares its own complete, after a round with
// each neighbor. One that has values does so sooner, so that after a blackout the disks come first.

// State says whether a table may be read.
type State string

// The states.
const (
	Complete   State = "complete"
	Alone      State = "alone"      // it may be read, but the peer has no neighbor: others may know more
	Loading    State = "loading"    // other peers have values that it lacks
	Overflowed State = "overflowed" // likewise, and it has no room for them
)

const (
	// unreachable is the distance that stands for no complete table. It ends a count to infinity among peers that have lost theirs.
	unreachable = 32
	// waiting is the distance that a peer tells while it waits for a complete table that it has lost. No neighbor of it is the first.
	waiting = unreachable - 1
	// sourceMemory is how long a peer waits for a complete table that it has heard of and lost: the default retention, an honest guess.
	sourceMemory = 10 * time.Minute
	// sourceLostAfter is how long such a table must have been out of reach to count as lost. The mesh mends a link within that time.
	sourceLostAfter = 10 * time.Second
	// searchFor is how long a new peer looks for neighbors: peers on one LAN find each other within a second. A visitor is
	// never the first of its mesh, so it looks for visitorSearch.
	searchFor     = time.Second
	visitorSearch = 10 * time.Second
	// firstWithValues and firstWithout are how long after its first link a peer may declare its table complete.
	firstWithValues = 500 * time.Millisecond
	firstWithout    = 1500 * time.Millisecond
)

// Older is what the driver knows of neighbors of earlier releases. They take part in no rounds, and their logs carry their values.
// The zero value says that there are none.
type Older struct {
	Linked  bool
	Equal   bool // one of them knows the values of the mesh, and has ours
	Differs bool // one of them knows the values of the mesh, and has others
	Drained bool // we have all that their logs have
}

// completion is what a peer knows of whether it has all values.
type completion struct {
	visitor    bool
	state      State
	complete   bool
	overflowed bool
	distance   int
	dropped    uint64 // the table's count, when it was last looked at

	began    time.Duration // the search; after a restore, which may take long
	linkedAt time.Duration // when the first neighbor came
	nearAt   time.Duration // when a complete table was last in reach
	lackedAt time.Duration // when a neighbor last had values that we may lack
}

func newCompletion(visitor bool) completion {
	return completion{visitor: visitor, state: Loading, distance: unreachable, began: never, linkedAt: never, nearAt: longAgo, lackedAt: longAgo}
}

// onSource notes that the table has all that a complete one has.
func (c *completion) onSource() {
	c.complete = true
	c.overflowed = false
}

// State is as of the last call of Advance.
func (r *Rounds) State() State { return r.completion.state }

// Awaits reports whether values are known to exist that have yet to come.
func (r *Rounds) Awaits() bool { return r.State() == Loading && r.completion.distance < unreachable }

// HasLostSource reports whether the table is loading only because the complete ones that it has heard of are out of reach. It is
// as of the last call of Advance.
func (r *Rounds) HasLostSource() bool {
	c := &r.completion
	return c.state == Loading && c.distance == unreachable && c.nearAt+sourceLostAfter <= r.now && r.now < c.nearAt+sourceMemory
}

// judge brings the distance and the state up to date.
func (r *Rounds) judge(older Older) {
	c := &r.completion
	c.began = min(c.began, r.now)
	if dropped := r.table.Stats().Dropped; dropped > c.dropped {
		c.dropped = dropped
		c.complete = false
		c.overflowed = true
	}
	linked := older.Linked || slices.ContainsFunc(r.links, func(l *link) bool { return l.capable && !l.visitor })
	if linked {
		c.linkedAt = min(c.linkedAt, r.now)
	}
	if !c.complete {
		r.approach(older, linked)
	}
	if c.complete {
		c.distance = 0
	}
	switch {
	case c.overflowed:
		c.state = Overflowed
	case !linked && (c.complete || r.searched()):
		c.state = Alone
	case c.complete:
		c.state = Complete
	default:
		c.state = Loading
	}
}

// approach sets the distance of a table that is not complete, and declares it complete if it is the first.
func (r *Rounds) approach(older Older, linked bool) {
	c := &r.completion
	wasNear := c.distance < unreachable
	c.distance = unreachable
	for _, l := range r.links {
		if l.capable && l.heard.distance+1 < waiting {
			c.distance = min(c.distance, l.heard.distance+1)
		}
	}
	if wasNear || c.distance < unreachable {
		c.nearAt = r.now
	}
	if older.Differs || slices.ContainsFunc(r.links, (*link).hasNews) {
		c.lackedAt = r.now
	}
	switch {
	case c.overflowed:
	case older.Equal, linked && c.distance == unreachable && r.mayBeFirst(older):
		c.complete = true
	}
}

// hasNews reports whether a neighbor may have values that have yet to come.
func (l *link) hasNews() bool {
	return !l.visitor && l.heard.digest != 0 && (l.ask.wanted || l.ask.open || l.ask.answered)
}

func (r *Rounds) mayBeFirst(older Older) bool {
	c := &r.completion
	wait := firstWithout
	if r.table.Len() > 0 {
		wait = firstWithValues
	}
	unsynced := func(l *link) bool { return l.capable && (!l.ask.synced || l.heard.distance < unreachable) }
	return r.reached(c.nearAt+sourceMemory) && r.reached(c.linkedAt+wait) &&
		!slices.ContainsFunc(r.links, unsynced) && (!older.Linked || older.Drained)
}

// searched reports whether a peer without neighbors has no reason to wait for values.
func (r *Rounds) searched() bool {
	c := &r.completion
	search := searchFor
	if c.visitor {
		search = visitorSearch
	}
	return r.reached(max(c.began+search, c.nearAt+sourceMemory, c.lackedAt+sourceMemory))
}

// toldDistance is the distance as neighbors are told it.
func (r *Rounds) toldDistance() int {
	c := &r.completion
	if c.distance == unreachable && !r.reached(c.nearAt+sourceMemory) {
		return waiting
	}
	return c.distance
}
