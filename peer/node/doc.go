// Package node runs one peer of a mesh inside a Go program. Start a node, read with [Node.Listen], and publish with [Node.Send]:
//
//	n, err := node.Start(node.Config{Name: "billing"})
//	if err != nil { … }
//	defer n.Close()
//
//	orders, err := n.Listen(node.ListenOptions{Topics: []string{"orders/#"}})
//	if err != nil { … }
//	defer orders.Close()
//	for m := range orders.All(ctx) {
//		_, err := n.Send(ctx, node.Post{Topic: "invoices/new", Text: m.Text})
//		if err != nil { … }
//	}
//
// All methods of Node may be called from several goroutines at once. A [Subscription] has one reader at a time.
//
// # Publishing
//
// Use [Node.Send]. A [Post] has all options. Without Post.Copies, Send returns before any disk or other peer has the message.
// The other ways are special cases:
//
//   - [Node.SendAll] sends several posts, and waits for their copies at once.
//   - [Node.Publish] and [Node.PublishAll] send texts without a topic, a little faster.
//   - [Node.PublishOnce] sends such a text with Post.Key.
//
// # Reading
//
// Use [Node.Listen]. [ListenOptions] say what a reader gets, and where it begins. Without ListenOptions.Own, it skips the messages
// of its own node. The other ways are special cases:
//
//   - [Node.Subscribe], [Node.SubscribeAll] and [Node.SubscribeWith] read all topics.
//   - [Node.Resume] and [Node.ResumeAll] do so from ListenOptions.Position.
//   - [Node.Join] makes a member of a consumer group, whose position the mesh keeps.
//   - [Node.Feed] is for a server that passes messages on to its own clients, and whose filters change.
package node

// Inside, a node is a thin shell around the pure protocol of package mesh. The fields of Node list its parts, and turn.go gives them
// the steps of hearsay/internal/turn. Some parts are packages. Read peer/internal/loop first, whose terms all others use.
//
//	shell     internal/shell            the loop, the core and the operator's log
//	links     internal/transport        the TCP listener, connections and announcements. network.go opens the sockets
//	folder    internal/folder           the data folder
//	monitor   internal/diagnosis        what is wrong between the node and its mesh
//	sender    ../internal/sending       the one way in for messages
//
// listen.go is about reading messages, not about sockets. There are two logs: Mesh.Log has the messages (package journal), and
// Config.Log is the operator's log.
//
// The other parts stay in this package, because they work on exported types, and go doc shows no fields or methods through an alias:
//
//	reading      reading.go   gives each Subscription what comes next in the log, at the end of a turn
//	services     services.go  requests (ask.go), members (members.go), presence (presence.go) and groups (group.go), all made of transient messages
//	roster       roster.go    starts package roll, which keeps the records of machines, and forgets a machine
//	shortfalls   await.go     says why a sender has got too few copies
//	lags         readers.go   measures the named readers, whose records listing.go writes
//	waits        wait.go      polls the core until the node has caught up, or has handed over
//	stateWatch   state.go     tells when the node falls behind, and when it has caught up
//	watch        watch.go     tells a lab what happens
//	heap         heap.go      keeps the log's memory small
//	traceState   trace_state.go  turns a sender's tracestate and baggage into headers
//
// Invariants:
//
//   - No part holds the Node. A part gets the shell, the parts that it calls, and its share of the Config.
//   - In a turn, links get a message first, then the disk's writer, then the readers.
//   - A reader is a cursor in the log, so a slow one holds nothing up. It is told of what it has missed.
//   - After Close, a subscription still gives all that the log had for it.
