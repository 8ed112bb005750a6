// Minimal is a whole peer. It publishes its input lines, prints what it receives, and exports traces
// to OTEL_EXPORTER_OTLP_ENDPOINT. It finds the mesh by multicast, or at the addresses in its arguments.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"time"

	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	id := node.NewID()
	name := "minimal-" + id.Short()
	telemetry.Quiet(slog.Default())
	tel := telemetry.Start(telemetry.Resource{ID: id, Name: name}, slog.Default())
	n, err := node.Start(node.Config{ID: id, Name: name, Telemetry: tel, Join: os.Args[1:], NoMulticast: len(os.Args) > 1})
	check(err)

	messages, err := n.Listen(node.ListenOptions{})
	check(err)
	go publishInput(ctx, n)
	for m := range messages.All(ctx) {
		fmt.Printf("%s: %q\n", m.Name, m.Text)
	}
	if ctx.Err() == nil { // Ctrl+C ends the loop too, and is no error.
		check(messages.Err())
	}
	// Close hands the last messages to a neighbor, and Shutdown exports the last spans.
	flush, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	check(errors.Join(n.Close(), tel.Shutdown(flush)))
}

func publishInput(ctx context.Context, n *node.Node) {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() { // Send only queues a line. With Config.Data, it waits for the disk.
		if _, err := n.Send(ctx, node.Post{Text: []byte(lines.Text())}); err != nil {
			log.Print("not sent: ", err)
		}
	}
	check(lines.Err())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
