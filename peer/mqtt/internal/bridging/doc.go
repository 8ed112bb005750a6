// Package bridging has the rules of a peer's bridge to another site. It is pure. Package crossing has those of a message's trail.
//
// # Terms
//
//	site        one mesh. It has a random name, in a hidden value. Parts of a mesh that began apart give it several
//	far end     the broker that a bridge dials: a peer of another site, or a foreign one, which includes a peer of release 0.5
//	trail       a message's first publisher, and the sites that it has left
//	comparison  all values and deletions of a direction, which are sent on each connection
//
// # Rules
//
// 1. The way out is a consumer group with one shard. Its holder dials, the log is the queue, and PUBACK confirms.
//
// 2. The way in is a persistent session at the far end. A message is acknowledged once it has its copies here.
//
// 3. A message never enters a site that it has left, and never leaves one twice.
//
// 4. An event enters under an idempotency key that is made of its first ID. So a window that crosses again makes no second message at
// the same peer, and a bridge returns to the peer that it had before it takes another.
//
// 5. A lasting refusal passes the message over, and is counted. Any other ends the connection.
//
// 6. Each topic has one writing site. A value enters unless the same or a later one of that site is there. The log does not have
// all values, so a comparison follows on each connection. It waits for the backlog, whose earlier changes would otherwise be dropped.
//
// 7. A loss is told to the far end, which counts it, and marks the next message. An event that the far end's ACL withholds is one.
//
// 8. A client ID is one site's while that is connected. Afterwards another inherits the session, and the first is told so if it returns.
package bridging
