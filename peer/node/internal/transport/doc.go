// Package transport is a node's sockets. It carries bytes between the network and the core, and does what the core's effects ask of the
// network. The core decides whom to dial and what to send.
//
// # Terms
//
//	connection     a TCP connection in any state: dialling, in its handshake, a link, or closing
//	link           a connection to a neighbor
//	input          what one read has brought
//	announcement   a UDP datagram by which peers find each other
//	join list      the addresses and DNS names of Config.Join
//	checkup        a question of `peer doctor`, which may ask for a dial back
//
// # Parts
//
// [Links] has these, over the [Sockets] that the node has opened.
//
//	conn        conn.go       one connection: a goroutine that reads, one that writes, and the queue for that one
//	announcer   announce.go   sends and receives announcements, and tests that multicast works
//	resolver    resolve.go    looks up the join list
//	checkups    checkup.go    the doctor's questions
//
// Links itself is in links.go. It dials and accepts connections in dial.go, takes their input in receive.go, and sends in send.go.
//
// Bytes take these ways.
//
//	in    conn.read ──> a quick turn, or Inbox and Take ──> checkKey ──> the core
//	out   the core ──> Perform or Send ──> Flush ──> the socket at once, or conn.write
//
// What may keep the peer from its mesh is told to an [Observer], which explains it. Other trouble is logged here, mostly by
// [shell.Shell.Warn], which limits the rate. Methods of Links run on the loop, unless they say otherwise.
//
// # Invariants
//
//   - The loop never waits for a socket. A link whose queue grows is reported full to the core, and at last closed.
//   - The error of closing a socket, or of setting its deadline, is ignored: the connection's reader reports its end.
//   - The inputs of one connection reach the core in their order.
//   - In a mesh with a key, no frame reaches the core from a peer that has not proved its ID.
//   - Connections, queues, dial-backs and look-ups are bounded.
package transport
