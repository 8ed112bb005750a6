package journal

import (
	"iter"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/loss"
)

// The broadcast keeps the account of what a peer lacks (package lack). This file has what it needs of the log besides the holes.

// Consult has the log ask a function whether the peer has the messages of a time. Without one, the log has them all.
func (g *Log) Consult(judge func(lack.Query) lack.Verdict) { g.reading.judge = judge }

// Overdue says whether a neighbor offers messages that are not merely under way. Until they come, no position is complete.
func (g *Log) Overdue(overdue bool) { g.evidence.Overdue(overdue) }

// Expected yields the last messages of publishers that are known to exist, and may still come.
func (g *Log) Expected() iter.Seq[loss.Expected] { return g.evidence.Expected(g.store.view()) }

// IsGone reports whether readers have been told that the messages of o up to seq do not come.
func (g *Log) IsGone(o *Origin, seq uint64) bool { return g.evidence.IsGone(o.publisher, seq) }

// Company remembers no neighbor.
//
// Deprecated: Use node.Node.Members, which lists the machines that are missing.
func (g *Log) Company() *loss.Company { return new(loss.Company) }

// LateAt is when a message last came here that had been on its way for over a second, as after a partition. History that a new peer
// copies does not count.
func (g *Log) LateAt() time.Time { return g.clock.started.Add(g.evidence.LateAt()) }

// Horizon is the time up to which messages have found no room in the log. It is long ago unless the log has been full.
func (g *Log) Horizon() time.Duration {
	if s := g.store.files; s != nil {
		return s.instant(s.catalog.Horizon)
	}
	return g.store.memory.crowdedOut
}

// Brink is the time up to which messages lie in the last eighth of the log's room, and are about to go. It is long ago if none does.
func (g *Log) Brink() time.Duration {
	if s := g.store.files; s != nil {
		return s.instant(s.catalog.Brink)
	}
	return g.store.memory.followedBy(g.Limit - g.Limit/8)
}

// Saving is how far the log is on the disk.
func (g *Log) Saving() *lack.Saving {
	g.saving.Entered = g.store.memory.appended.all - g.store.memory.restored + uint64(g.store.memory.prepended)
	return &g.saving
}
