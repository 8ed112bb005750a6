// Package bridging has the rules of a peer's bridge to another site. It is pure. Package crossing has those of a message's trail.
//
// # Terms
//
//	site        one mesh. It has a random name, in a hidden value. Parts of a mesh that began apart give it several
//	far end     the broker that a bridge dials: a peer of another site, or a foreign one, which includes a peer of release 0.5
//	trail       a message's first publisher, and the sites that it has left
//	comparison  all values and deletions of a direction, which are sent on each connection
//	pass        the far end acknowledges a message
//	failure     a temporary refusal, a missed deadline, or a disconnect. It does not say whether the message is at fault
//	trial       what follows a failure: rounds of probes, until the oldest message passes
//	probe       a message that is sent while no other is in flight
//	strike      a round in which a message has failed and a later one has passed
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
// 5. A failure is the connection's until there is evidence against one message: a permanent refusal, or five strikes. Then the
// message is set aside, and an event becomes a dead letter. If nothing passes, the bridge waits and warns.
//
// 6. Each topic has one writing site. A value enters unless the same or a later one of that site is there. The log does not have
// all values, so a comparison follows on each connection. It waits for the backlog, whose earlier changes would otherwise be dropped.
//
// 7. A loss is told to the far end, which counts it, and marks the next message. An event that the far end's ACL withholds is one.
//
// 8. A client ID is one site's while that is connected. Afterwards another inherits the session, and the first is told so if it returns.
//
// 9. Each request has a deadline, which counts from when the far end has received the request.
//
// 10. The content of an incoming message never ends the connection. An event that this site refuses becomes a dead letter.
//
// # A trial
//
// Here the far end always fails message 1. If 1 passed in any round, the trial would end and its strikes would be void.
//
//	bridge                far end
//	  1 2 3     ------>   fails 1, takes 2 and 3     no evidence: several were in flight
//	  (pause)
//	  1         ------>   fails                      the first round has one probe
//	  (pause)
//	  1         ------>   fails
//	  4         ------>   passes                     a strike against 1
//	  (pause, and four more such rounds)             1 is set aside
package bridging
