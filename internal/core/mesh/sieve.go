package mesh

import (
	"time"

	"hearsay/internal/core/member/gauge"
	"hearsay/internal/core/plumtree"
)

// If transient messages fill a peer's narrow line, the peer becomes a leaf of the tree, and its neighbors
// send it only what its readers want (plumtree/sieve.go). This file decides whether that is the case.
// The gauge must have measured a narrow line, transient messages must be waiting for it, and the overlay
// must confirm that the bottleneck is at our end.
//
// A line with a sieve looks idle. So a peer that is sure of its measurement keeps the sieve until it
// measures a fast line. Any other peer tests its line again after strainFor.

// strainFor is how long a sieve lasts without new evidence. It equals the time for which the overlay stays a leaf.
const strainFor = 10 * time.Minute

// sieveState is what the mesh knows for the sieve of the lane.
type sieveState struct {
	readers    []plumtree.Readers
	strainedAt time.Time // when transient messages last filled our line; zero if that is no longer valid
	detours    uint64    // the last result of Overlay.Detours
}

// ReadBy names all readers of transient messages at this peer, except those of the peers' own topics.
// Until it is called, the peer gets every transient message.
func (m *Mesh) ReadBy(readers ...plumtree.Readers) { m.sieve.readers = readers }

// onStrain is called when transient messages wait for a line that we have measured as narrow.
func (m *Mesh) onStrain(now time.Time) {
	if m.overlay.Strained(now) {
		m.sieve.strainedAt = now
		// Before the window applied, each former child has queued duplicates. Its PRUNE waits behind them.
		if tree := m.lane.tree; tree.GetsDuplicates() && !tree.Sieved() && m.overlay.ShedStuck(now) {
			tree.AwaitLinks(now)
		}
	}
	m.pump(now)
}

// tendSieve runs in each turn, before the lane sends. It does nothing at a peer that has never measured a narrow line.
func (m *Mesh) tendSieve() {
	s, tree := &m.sieve, m.lane.tree
	narrow := m.gauge.Verdict == gauge.Narrow
	if tree == nil || !narrow && s.strainedAt.IsZero() {
		return
	}
	now := m.Log().Now()
	if tree.TakeStrain() && narrow {
		m.onStrain(now)
	}
	expired := !m.gauge.Sure && now.Sub(s.strainedAt) >= strainFor
	if !narrow || expired || s.strainedAt.IsZero() {
		s.strainedAt = time.Time{}
		tree.Sieve(nil)
		return
	}
	if m.gauge.Sure {
		m.overlay.StayLeaf()
	}
	if detours := m.overlay.Detours(); detours != s.detours {
		s.detours = detours
		tree.DoubtPaths(now)
	}
	tree.Sieve(s.readers)
}
