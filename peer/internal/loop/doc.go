// Package loop is the event loop of a node: who may touch the node's state, and when. It has no rules of the protocol, and does not
// know the node's parts. The node gives it the [Steps] of a turn.
//
// # Terms
//
//	turn          the time for which one goroutine owns the state. It takes one kind of input, and ends with Steps.EndTurn
//	on the loop   in a turn, on whatever goroutine. State that is "the loop's" may be touched only there
//	call          a function that another goroutine has run in a turn
//	quick turn    a turn that a caller takes on its own goroutine while the loop waits, since to wake the loop costs more
//	leaving       Stop was called, and the loop goes on until the neighbors have the node's messages
//	ended         the last turn is over, and Done is closed
//
// # Parts
//
//	Loop    grants turns, and owns the node's goroutines
//	Clock   is the time of the protocol, which goes on while the machine sleeps
//
// There are five ways into a turn.
//
//	Tell      does not wait for the function
//	Call      waits until it has run, so the function may write to the caller's variables
//	Ask       waits for its result, but no longer than a context lasts
//	Try       takes a quick turn, or does nothing
//	AfterEnd  stands in for a turn once the loop has ended
//
// # Invariants
//
//   - At most one turn runs at a time. A turn never blocks, and so never waits for Call, Ask or Tell.
//   - No quick turn runs before the loop's first turn, or once it is leaving.
//   - Once Done is closed, each call has either run or never will.
package loop
