// Embedded is a peer that prints each invoice. After a restart it prints those that were published meanwhile.
package main

import (
	"context"
	"errors"
	"flag"
	"io/fs"
	"log"
	"os"
	"os/signal"
	"syscall"

	"hearsay/peer/keys"
	"hearsay/peer/node"
)

const positionFile = "ledger.position"

func main() {
	join := flag.String("join", "", "the address of a peer, to use instead of multicast")
	flag.Parse()
	ring, err := keys.Open("mesh.key")
	if err != nil {
		log.Fatal(err)
	}
	config := node.Config{Name: "ledger", Keys: ring, Data: "ledger-data"}
	if *join != "" {
		config.Join = []string{*join}
		config.NoMulticast = true
	}
	n, err := node.Start(config)
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := errors.Join(read(ctx, n), n.Close()); err != nil {
		log.Fatal(err)
	}
}

// read returns nil when the context ends.
func read(ctx context.Context, n *node.Node) error {
	position, err := os.ReadFile(positionFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && len(position) == 0 { // A power cut can leave the file empty.
		log.Print("the position is lost, so invoices may be missing")
	}
	invoices, err := n.Listen(node.ListenOptions{Topics: []string{"invoices/#"}, Position: string(position)})
	if err != nil {
		return err
	}
	defer invoices.Close()
	// Without this, a restart before the first invoice would skip those that were published meanwhile.
	if err := save(invoices.Position()); err != nil {
		return err
	}
	log.Print("waiting for invoices")

	for m := range invoices.All(ctx) {
		if m.Missed > 0 || m.Gap {
			log.Print("invoices may be missing")
		}
		log.Printf("invoice for %q", m.Text)
		if err := save(invoices.Position()); err != nil {
			return err
		}
	}
	if ctx.Err() == nil {
		return invoices.Err()
	}
	return save(invoices.Position()) // It has advanced past the messages of other topics.
}

// save replaces the file in one step, so that a crash of the program leaves the old position or the new one.
func save(position string) error {
	if err := os.WriteFile(positionFile+".new", []byte(position), 0o600); err != nil {
		return err
	}
	return os.Rename(positionFile+".new", positionFile)
}
