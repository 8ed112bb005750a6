// Package core has no code. The packages below it are Hearsay's protocol, as state machines without sockets, files, clocks,
// goroutines, locks or loggers. They import only each other and the standard library, which purity_test.go checks.
//
// Two shells drive them: the real peer in peer/node, and the simulator in lab/internal/sim. docs/design.md has the code map.
package core
