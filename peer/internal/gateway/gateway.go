// Package gateway is what the MQTT server needs of a node beyond its public methods. It has no rules of its own.
package gateway

import (
	"context"
	"io"
	"net"
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/readers"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Node is a *node.Node, and Feed a *node.Feed. That package imports this one.
type (
	Node interface{ ID() wire.ID }
	Feed interface{ Lost() (missed, gaps uint64) }
)

// Open returns the core of a node. Package node sets it.
var Open func(Node) *Core

// Core is the inside of a running node.
type Core struct {
	Folder string // empty without one
	// SetBytes is --retain-bytes if that was given, and otherwise the default of a peer without a folder.
	SetBytes int64
	Now      func() time.Time

	// Call runs a function in a turn of the event loop, and waits for it.
	Call func(context.Context, func(now time.Time)) error
	// Try takes such a turn on the caller's goroutine if the loop is idle, and reports whether it did.
	Try func(func(now time.Time)) bool
	// Wake has the loop take a turn soon.
	Wake func()
	// AwaitValues waits until the node may set values.
	AwaitValues func(context.Context) error

	Outbox *outbox.Outbox
	Shared sync.Locker // for the shared methods of Outbox

	// Socket returns the cheapest way to read a connection, and a function that writes as much as it takes without waiting.
	Socket func(net.Conn) (io.Reader, func([]byte) int)

	// The rest may be used only in a turn.
	Log *journal.Log
	// Publish publishes what Outbox has accepted, as far as it can.
	Publish func()
	// WithReader fills a feed, and lends its reader.
	WithReader func(Feed, func(*readers.Reader))
	// FillAll has this turn fill idle readers too.
	FillAll func() bool
	// SetOverlay sets the node's one Overlay, or with nil removes it.
	SetOverlay func(Overlay)
}

// Overlay amends what the programs at one peer read. Feeds are left to their owners. The loop calls it.
type Overlay interface {
	// Values amends the kept values that match some filters, or all.
	Values(filters []wire.Filter, list []journal.Message) []journal.Message
	// Reader returns the Amender of a reader that begins now.
	Reader(*readers.Options) readers.Amender
}
