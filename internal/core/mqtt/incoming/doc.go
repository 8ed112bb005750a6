// Package incoming decides which messages to accept from another broker's bridge, such as Mosquitto's. The package is pure.
//
// Whenever a bridge connects, its broker sends its queued messages, then all its stored retained messages, and then live
// messages. All three kinds look alike. The queue may hold a copy of the stored messages for each connection attempt.
//
// The mesh sends its retained values too. So if the two sides have different values, they would swap them unless one side
// decides. The rule is that a payload which has already crossed the bridge is not a change. A [Ledger] remembers those
// payloads from one connection to the next.
//
//	while the bridge was down      the broker's message
//	no side has changed the topic  is dropped
//	only the mesh has              is dropped, and the mesh's value goes out
//	only the broker has            wins, and is echoed, since the mesh's value may have replaced it there
//	both have                      is dropped, and the mesh's value goes out
//
// If both sides have changed a topic, the broker can still win in three cases. The first is the bridge's first connection.
// The second is when the mesh sent its value at QoS 0 on a broken connection. The third is when the topic is new and its
// stored message arrives before any queued one.
//
// A broker that has lost a stored message sends nothing for that topic. If the mesh has changed the topic, the broker's
// first live write to it is then dropped too. That does not happen once a PINGREQ or an unretained message has shown that
// all stored messages have been sent.
//
// A [Circle] detects the forwarding loop that two bridges between one broker and one mesh create.
package incoming
