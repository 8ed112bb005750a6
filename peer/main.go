// Command peer is one peer of a self-healing mesh on a LAN.
//
// Start several, on one machine or many: they find each other. What is typed at one is printed by all
// the others. `peer --help` lists the flags; every flag has an environment variable, PEER_ and its
// name in capitals. Traces, metrics and logs go where the standard OTEL_ variables say.
package main

import (
	"os"
	"time"

	"hearsay/peer/cli"
	"hearsay/peer/internal/footprint"
)

// startTakes is when a command that still runs has read its flags, opened its sockets, and usually made its links.
const startTakes = 2 * time.Second

func main() {
	time.AfterFunc(startTakes, func() { _ = footprint.UnmapProgram() }) // after a failure the pages only stay mapped
	name := cli.CalledAs(os.Args[0], "peer")
	os.Exit(cli.MainAs(name, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
