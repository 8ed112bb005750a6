// Package incoming judges the messages of another broker's bridge, such as Mosquitto's. It is pure.
//
// Whenever a bridge connects, its broker sends what it has queued, then all its stored retained messages, and then live ones. These
// look alike, and the queue may have a copy of the stored ones for each attempt to connect.
//
// The mesh sends its values too, so two that differ would change places unless one side decides. The rule is that a
// payload which has already crossed is no news. A [Ledger] remembers those payloads from one connection to the next.
//
//	while the bridge was down      the broker's message
//	no side has changed the topic  is dropped
//	only the mesh has              is dropped, and the mesh's value goes out
//	only the broker has            wins, and is echoed, since the mesh's value may have replaced it there
//	both have                      is dropped, and the mesh's value goes out
//
// If both have changed it, the broker can win in three cases: at the bridge's first connection, if the mesh sent its value into a
// broken line at QoS 0, and if the topic is new and its stored message comes before any queued one.
//
// A broker that has lost a stored message sends none. If the mesh has changed that topic, the broker's first live write there is
// dropped too, unless a PINGREQ or an unretained message has shown that its stored messages are over.
//
// A [Circle] finds two bridges between one broker and one mesh.
package incoming
