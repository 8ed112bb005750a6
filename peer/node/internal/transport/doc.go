// Package transport manages a node's sockets. It carries bytes between the network and the protocol core (package mesh), and
// performs the core's network effects. The core decides which peers to dial and what to send.
//
// # Terms
//
//	connection     a TCP connection in any state: dialling, in its handshake, established as a link, or closing
//	link           a connection to a neighbor
//	input          the result of one read from a connection
//	turn           one iteration of the event loop
//	quick turn     a turn that a connection's reader goroutine runs itself while the event loop is idle
//	announcement   a UDP datagram by which peers find each other
//	join list      the addresses and DNS names of Config.Join
//	perimeter      the addresses with which a peer without a key links
//	checkup        a request from `peer doctor`, which may ask this peer to dial back
//
// # Parts
//
// [Links] uses the [Sockets] that the node has opened. It consists of these parts.
//
//	conn        conn.go       one connection: a reader goroutine, a writer goroutine, and the writer's queue
//	announcer   announce.go   sends and receives announcements, and tests that multicast works
//	resolver    resolve.go    resolves the join list
//	checkups    checkup.go    answers the requests of `peer doctor`
//
// Links itself is in links.go. It dials and accepts connections in dial.go, handles their input in receive.go, and sends in
// send.go. It enforces the perimeter in outside.go. A conn writes through TLS in encrypted.go.
//
// Data flows as follows.
//
//	in    conn.read ──> a quick turn, or Inbox and Take ──> checkKey ──> the core
//	out   the core ──> Perform or Send ──> Flush ──> directly to the socket, or conn.write
//
// Problems that may prevent the peer from joining its mesh are reported to an [Observer], which explains them to the operator.
// Other problems are logged here, mostly through the rate-limited [shell.Shell.Warn]. Methods of Links must run on the event
// loop, unless their comments say otherwise.
//
// # Invariants
//
//   - The event loop never blocks on a socket. If a link's send queue grows, the link is reported to the core as full. If the
//     queue keeps growing, the link is closed.
//   - Errors from closing a socket or setting its deadline are ignored, because the connection's reader reports its end.
//   - The inputs of one connection reach the core in order.
//   - In a mesh with a key, no frame reaches the core from a peer that has not proved its ID.
//   - No frame or announcement reaches the core from outside the perimeter.
//   - Connections, queues, dial-backs and DNS lookups are bounded.
package transport
