// Package shell is what all parts of a node share: the loop, the pure core that it drives, and the operator's log. Whatever only some
// parts need is not here, and is handed to those.
//
// # Terms
//
//	core   the protocol of package mesh. Parts tell it what has happened, and the node performs its effects
//	part   a piece of a node with state of its own. Package node lists them
//
// # Invariants
//
//   - Mesh and Warn belong to the loop. Any goroutine may use ID and Log.
//   - What a stranger can cause is logged at a limited rate, and counted in full.
package shell
