package node_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"hearsay/peer/node"
)

// A reader gets the current prices, and then every change.
func ExampleNode_Listen() {
	office, till := pair()
	ctx := context.Background()
	setPrice := func(topic, price string) {
		if _, err := office.Send(ctx, node.Post{Topic: topic, Keep: true, Text: []byte(price)}); err != nil {
			log.Fatal(err)
		}
	}
	setPrice("prices/milk", "1.09")

	prices, err := till.Listen(node.ListenOptions{Topics: []string{"prices/#"}, Current: true})
	if err != nil {
		log.Fatal(err)
	}
	setPrice("prices/bread", "2.40")
	for m := range prices.All(ctx) {
		fmt.Printf("%s costs %s\n", m.Topic, m.Text)
		if m.Topic == "prices/bread" {
			break
		}
	}
	if err := prices.Err(); err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(office.Close(), till.Close()); err != nil {
		log.Fatal(err)
	}
	// Output:
	// prices/milk costs 1.09
	// prices/bread costs 2.40
}
