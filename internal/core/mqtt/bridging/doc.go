// Package bridging has the rules of a peer's MQTT bridge to another site. The package is pure. Package crossing has the
// rules for a message's trail.
//
// # Terms
//
//	site        one mesh. It has a random name, in a hidden value. Parts of a mesh that began apart give it several
//	far end     the broker that a bridge dials: a peer of another site, or a foreign one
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
// 1. Outgoing messages are read by a consumer group with one shard. The peer that holds the shard dials the far end. The log
// serves as the queue, and a PUBACK acknowledges a message to the group.
//
// 2. Incoming messages arrive through a persistent session at the far end. The bridge acknowledges a message once this site
// has stored the required number of copies.
//
// 3. A message never enters a site that it has left, and never leaves one twice.
//
// 4. An incoming event is published with an idempotency key made from its original ID. So resent messages cause no
// duplicates at the same peer. A bridge therefore reconnects to its previous peer before it tries another.
//
// 5. A failure is blamed on the connection until there is evidence against one message: a permanent refusal, or five
// strikes. That message is then set aside, and an event becomes a dead letter. If no message passes, the bridge waits and
// warns.
//
// 6. Only one site writes each topic. An incoming value is stored unless the same or a later value from that site is
// present. The log does not have all values, so each connection also makes a comparison. The comparison waits until the
// backlog is sent. Otherwise the earlier changes in the backlog would be dropped.
//
// 7. The bridge reports lost messages to the far end, which counts them and flags the next message. An event that the far
// end's ACL withholds counts as lost.
//
// 8. A client ID belongs to one site while that site is connected. Afterwards another site may inherit the session. The
// first site is notified of that if it reconnects.
//
// 9. Each request has a deadline, which counts from when the far end has received the request.
//
// 10. The content of an incoming message never ends the connection. An event that this site refuses becomes a dead letter.
//
// 11. A SUBSCRIBE never stops the outgoing messages. If a foreign broker closes the connection soon after one, the bridge
// repeats it with no message in flight. If the broker closes again, the bridge finds the filter at fault, warns, and tries
// that filter only now and then (rounds.go).
//
// 12. A reply returns over the connection that its request has crossed, whatever the routes and the ACL say. An end accepts
// replies only to requests that it has sent (awaited.go).
//
// 13. Between two hearsay sites, time in the connection counts toward the TTL of a message (clock.go).
//
// # A trial
//
// In this example the far end always fails message 1. If message 1 passed in any round, the trial would end and its strikes
// would be cleared.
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
