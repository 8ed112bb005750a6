// Package shell holds what all parts of a node share: the event loop, the pure protocol core that the loop drives, and the
// operator's log. Anything that only some parts need is passed to those parts directly.
//
// # Terms
//
//	core   the protocol state machine of package mesh. Parts report events to it, and the node performs its effects
//	part   a component of a node that has its own state. Package node lists the parts
//
// # Invariants
//
//   - Only the event loop may use Mesh and Warn. Any goroutine may use ID and Log.
//   - Problems that a remote host can cause are logged at a limited rate, but every occurrence is counted.
package shell
