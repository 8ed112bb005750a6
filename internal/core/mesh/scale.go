package mesh

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/plumtree"
)

// ScaleTables divides the limits of the tables that grow with the number of publishers: the table of origins, and the evidence
// of losses. Simulators use it to reach an old site's state with fewer publishers. Call it before any other function of m.
func ScaleTables(m *Mesh, divisor int) {
	plumtree.ScaleOrigins(m.tree, divisor)
	journal.ScaleEvidence(m.Log(), divisor)
}
