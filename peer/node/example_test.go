package node_test

import (
	"context"
	"fmt"
	"log"

	"hearsay/peer/node"
)

// pair starts two nodes on this machine's loopback, as tests do: no multicast, and an address to join. In production
// node.Config{Name: "billing"} is enough.
func pair() (ann, bob *node.Node) {
	ann, err := node.Start(node.Config{Name: "ann", Listen: "127.0.0.1:0", NoMulticast: true})
	if err != nil {
		log.Fatal(err)
	}
	bob, err = node.Start(node.Config{Name: "bob", Listen: "127.0.0.1:0", NoMulticast: true, Join: []string{ann.Addr().String()}})
	if err != nil {
		log.Fatal(err)
	}
	return ann, bob
}

// Send and Listen are all that most programs need. Two nodes in one program are also how to test a program that uses them.
func Example() {
	ann, bob := pair()
	defer ann.Close()
	defer bob.Close()
	ctx := context.Background()

	orders, err := bob.Listen(node.ListenOptions{Topics: []string{"orders/#"}})
	if err != nil {
		log.Fatal(err)
	}
	defer orders.Close()
	if _, err := ann.Send(ctx, node.Post{Topic: "orders/new", Text: []byte("2 milk")}); err != nil {
		log.Fatal(err)
	}
	for m := range orders.All(ctx) {
		fmt.Printf("%s on %s: %s\n", m.Name, m.Topic, m.Text)
		break
	}
	// Output: ann on orders/new: 2 milk
}

// A short program waits for another peer, publishes and closes. Close returns an error if nobody heard it.
func ExampleNode_Publish() {
	ann, bob := pair()
	defer ann.Close()
	ctx := context.Background()
	if err := bob.WaitForPeer(ctx); err != nil {
		log.Fatal(err)
	}
	if _, err := bob.Publish(ctx, []byte("the backup is done")); err != nil {
		log.Fatal(err)
	}
	fmt.Println(bob.Close())
	// Output: <nil>
}

// A subscription has what is said from its beginning on. A reader may be slow: messages wait for it as long as they are
// kept, and Message.Missed says where some are gone.
func ExampleNode_Subscribe() {
	ann, bob := pair()
	defer bob.Close()
	messages := bob.Subscribe()
	defer messages.Close()
	for i := range 3 {
		ann.Publish(context.Background(), fmt.Append(nil, i))
	}
	ann.Close()
	for m := range messages.All(context.Background()) {
		fmt.Println(m.Seq, string(m.Text), m.Missed)
		if m.Seq == 3 {
			break
		}
	}
	// Output:
	// 1 0 0
	// 2 1 0
	// 3 2 0
}

// A service that stores its position together with its results misses nothing while it is down, and does nothing twice.
func ExampleNode_Resume() {
	ann, bob := pair()
	defer ann.Close()
	ctx := context.Background()
	var position string // in a file, or in the transaction of the result
	messages := bob.Subscribe()
	ann.Publish(ctx, []byte("one"))
	for m := range messages.All(ctx) {
		fmt.Println(string(m.Text))
		position = messages.Position()
		break
	}
	bob.Close()
	ann.Publish(ctx, []byte("two"))

	again, err := node.Start(node.Config{Name: "bob", Listen: "127.0.0.1:0", NoMulticast: true, Join: []string{ann.Addr().String()}})
	if err != nil {
		log.Fatal(err)
	}
	defer again.Close()
	if messages, err = again.Resume(position); err != nil {
		log.Fatal(err) // it is damaged; Subscribe begins anew
	}
	for m := range messages.All(ctx) {
		fmt.Println(string(m.Text))
		break
	}
	// Output:
	// one
	// two
}
