// Package sending is the one way in which a message enters a node: from the library, from the MQTT server, and from the peer itself.
// Package outbox has the rules. This one adds the lock, the waiting, and the turns of the loop.
//
// # Terms
//
// Those of packages outbox and loop, and:
//
//	value         a post with Keep. Its version comes from the table, so it is accepted on the loop
//	own message   a transient message that the peer sends for itself, such as a heartbeat or a request
//
// # Parts
//
// A [Sender] has two sides.
//
//	callers    post.go: Post and its special cases, which wait for room. await.go: Await and Flush, which wait for neighbors
//	the loop   sender.go: Publish and Tend before the core's effects are performed, TendValues and EndFlushes after that
//
// The data folder gets the outbox's [Unsaved] records.
//
// # Invariants
//
//   - The outbox and its lock never leave the Sender. The lock is taken before that of the disk's writer, and no holder waits for the loop.
//   - What is accepted outside a turn wakes the loop. So does an own message, which may come after its turn has published.
//   - No value is accepted before the node has the values of its neighbors, or has given up waiting for them.
package sending
