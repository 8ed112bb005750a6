// Package mqtt makes a node an MQTT broker. The servers of one mesh are one broker together: topics, headers and kept values are the
// bus's own, a persistent session follows its client to any peer, and a dead peer's wills are shown by the others.
//
//	server, err := mqtt.Start(n, mqtt.Config{Listen: []string{"127.0.0.1:1883"}})
//	if err != nil { … }
//	defer server.Close() // before the node
//
// It speaks MQTT 3.1, 3.1.1 and 5, over TCP, TLS and WebSocket. The manual's page docs/reference/mqtt.md has what it promises and refuses.
//
// [StartBridge] joins the mesh to another site, or to any broker. Package bridging has its rules.
//
// The rest of this page is for those who change the package.
//
// # Terms
//
//	token     a name in the mesh's presence, which a peer holds while a client is connected to it
//	in sight  of a connection: this peer has its token
//	record    a hidden kept value that has a session or a will. README.md lists their topics
//	birth     a client's last message on the topic of its will
//	shown     of a will: given to one peer's own readers, and in no log
//	backlog   the messages that only a merged record of a session was due
//	lane      events and transient messages are the bus's two lanes, with no order between them
//
// # Parts
//
//	listen.go, connect.go     from a socket to a client
//	receive.go, write.go      a client's packets, and its messages on their way into the node
//	retain.go, parts.go       retained messages, and payloads that are larger than a message
//	subscribe.go, deliver.go  a client's filters, and its feed on the way out
//	shared.go, member.go      shared subscriptions, each a member of a consumer group
//	poison.go, letter.go      jobs that crash their clients, and dead letters
//	session.go, save.go       a persistent session, and its record
//	will.go, show.go          the wills of this peer's clients, and those of other peers'
//	records.go, upkeep.go     the other peers' records, and the removal of what has expired
//	foreign_bridge.go         another broker's bridge
//	older.go                  what servers of release 0.4.0 need
//	bridge_*.go               a peer's own bridge to another site; far_end.go is the server's side of it
//	cross.go, site_ingress.go a message as it leaves a site, and as it enters one; site.go has the site's names
//	outdated.go               the repair of a bridged value that has lost to an older one; bridge_late.go does that at a foreign broker
//	clones.go                 the warning that a clone of a data folder has taken a site's events
//
// The packages wills, sessions, dating and incoming decide by the rules below, and are pure. The server reaches the node through its public
// methods and package gateway. It sends through the node's own sender, and has no other way.
//
// # Rules
//
// 1. Records. A peer writes only its own records. It deletes another's only in the version that it has seen. Records are transient
// values, so they never enter the log. A connection's number is above every number that its peer has seen in a record or a token.
//
// 2. Wills. The peer that holds a connection publishes its will, also after a restart with its data folder. To any other peer, silence
// is only a guess. It shows the will once no connection of the client has been in sight for three seconds and the Will Delay. When one
// is in sight again, it shows the topic's value or the birth. Only after a day does another peer publish a retained will.
//
// 3. A will keeps its place. It names its client's last message in the other lane, and delivery waits for that until nothing has come
// for two seconds. Only wills are ordered across the lanes, since a general rule would stall subscribers behind each lost transient message.
//
// 4. A client's later write wins. A retained write gets a version as any kept value does, so between two clients the later one wins.
// It also names its connection, and its place there. A peer drops a write if it knows a later one of that client. Otherwise the
// write wins at first, and a peer that sees both sets the later one again. All parts of a payload share one version.
//
// 5. Sessions merge, at CONNECT and whenever another record appears. Filters are an observed-remove set, and the latest connection
// gives the position. Each other record becomes a backlog, which is read from its own position. The merging peer writes its own record,
// and deletes the others. Watermarks say which retained values the client has, so that it gets the present value of the rest. A packet
// ID of QoS 2 from an earlier connection marks a repeat only with DUP and the same checksum.
//
// 6. A subscription has a beginning. It gets nothing unretained from more than two seconds before. At QoS 0 it begins anew with each
// connection.
//
// 7. Storage never ends a connection. With a full table, a message is delivered unretained, and the peer warns. Records and wills have a
// reserve. With a failing disk, messages are delivered, and their acknowledgement waits for a neighbor's disk.
//
// # Invariants
//
//   - A guess is never written as a fact: a will that is only shown is in no log and no table, so it can be taken back.
//   - No two peers write the same record. Only the copies for release 0.4.0 are shared, and the pages of a bridge, which has one
//     connection at a time.
//   - While the mesh is whole, a message of QoS 2 is published once. After a crash or a cut it may come twice.
//   - The table of values and the log are touched only in a turn of the node's loop.
package mqtt
