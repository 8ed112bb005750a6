// Package sending is the only path by which a new message enters a node, whether it comes from the library, the MQTT server or
// the peer itself. Package outbox implements the rules. This package adds locking, blocking, and the calls on the event loop.
//
// # Terms
//
// This package uses the terms of packages outbox and loop, and the following:
//
//	value         a post with Keep. Its version depends on the table of values, so it is accepted on the event loop
//	own message   a transient message that the peer sends for itself, such as a heartbeat or a request
//
// # Parts
//
// A [Sender] has two sides.
//
//	callers    post.go: Post and its variants wait for room. await.go: Await and Flush wait for neighbors
//	           line.go: the order in which waiting callers get room
//	the loop   sender.go: Publish and Tend run before the core's effects, and TendValues and EndFlushes run after them
//
// The data folder gets the outbox's [Unsaved] records.
//
// # Invariants
//
//   - Only the Sender accesses the outbox and its lock. That lock is taken before the disk writer's lock. A goroutine that
//     holds it never waits for the event loop.
//   - A message that is accepted outside a turn wakes the event loop. An own message does too, because it may be accepted after
//     the current turn has already published.
//   - No value is accepted until the node has loaded its neighbors' values, or has stopped waiting for them.
package sending
