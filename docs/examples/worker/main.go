// Worker publishes an invoice for each order. All running workers share the orders.
// It uses the package's service, or the peer on this machine that its argument names.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

func main() {
	peer := api.NewSocketClient("/run/hearsay/peer.sock").Reconnecting()
	if len(os.Args) > 1 {
		peer.Locate = func() (*api.Client, error) { // Such a peer may restart with another socket.
			local, err := api.FindLocal(os.Args[1])
			return api.NewSocketClient(local.Socket), err
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := work(ctx, peer); ctx.Err() == nil {
		log.Fatal(err)
	}
}

// work returns when the context ends, or the peer refuses a call.
func work(ctx context.Context, peer *api.Reconnector) error {
	orders, err := peer.Join(ctx, node.GroupOptions{Name: "billing", Topics: []string{"orders/#"}, Share: true, Window: 1})
	if err != nil {
		return err
	}
	defer orders.Close()
	log.Print("waiting for orders")

	for handled := uint64(0); ; {
		line, err := orders.Next()
		if err != nil {
			return err
		}
		if line.Missed > 0 || line.Gap {
			log.Print("orders may be missing")
		}
		if line.ID == "" {
			continue // The line is a notice, not a message.
		}
		// An order can come again after a crash. The key lets readers recognize a repeated invoice.
		invoice := node.Post{Topic: "invoices/new", Key: "invoice-" + line.ID, Text: line.Payload()}
		err = peer.Retry(ctx, func(client *api.Client) error {
			_, err := client.Post(ctx, invoice, line.Traceparent)
			return err
		})
		if err != nil {
			return err
		}
		handled++
		if err := orders.Handled(ctx, handled, ""); err != nil {
			return err
		}
		log.Printf("billed %q", line.Text)
	}
}
