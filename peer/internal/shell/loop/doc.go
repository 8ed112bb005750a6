// Package loop is a node's event loop. It decides which goroutine may access the node's state, and when. It contains no
// protocol logic, and does not know the node's parts. The node supplies the [Steps] of a turn.
//
// # Terms
//
//	turn          one iteration, in which one goroutine owns the state. It handles one kind of input, then runs Steps.EndTurn
//	on the loop   during a turn, on any goroutine. State that belongs to the loop may be accessed only then
//	call          a function that another goroutine passes to the loop, to be run in a turn
//	quick turn    a turn that a caller runs on its own goroutine while the loop is idle, which is cheaper than waking it
//	leaving       Stop was called, and the loop continues until the neighbors have the node's messages
//	ended         the last turn is over, and Done is closed
//
// # Parts
//
//	Loop    runs the turns, and owns the node's goroutines
//	alarm   starts a turn at the next deadline
//	Clock   is the protocol's clock, which keeps running while the machine is suspended
//
// There are five ways to run a function in a turn:
//
//	Tell      does not wait for the function
//	Call      waits until the function has run, so the function may write to the caller's variables
//	Ask       waits for the function's result, or until a context ends
//	Try       runs a quick turn if the loop is idle, and otherwise does nothing
//	AfterEnd  replaces a turn after the loop has ended
//
// # Invariants
//
//   - At most one turn runs at a time. A turn never blocks, so it must not wait for Call, Ask or Tell.
//   - No quick turn runs before the loop's first turn, or after the loop has started leaving.
//   - Once Done is closed, each call has either run or will never run.
package loop
