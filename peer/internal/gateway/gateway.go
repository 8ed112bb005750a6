// Package gateway is what the MQTT server needs of a node beyond its public methods. It has no rules of its own.
package gateway

import (
	"context"
	"time"

	"hearsay/internal/readers"
	"hearsay/peer/internal/sending"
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

// Loop is the node's event loop, as far as a server may use it. Package loop explains the methods.
type Loop interface {
	Now() time.Time
	Call(context.Context, func(now time.Time)) error
	Try(func(now time.Time)) bool
}

// Core is the inside of a running node.
type Core struct {
	Loop
	// Sender takes the server's messages, as it takes those of the node's own callers.
	Sender *sending.Sender
	// Folder is the node's data folder. It is empty without one.
	Folder string
	// SetBytes is --retain-bytes if that was given, and otherwise the default of a peer without a folder.
	SetBytes int64

	// The rest may be used only in a turn.
	Log *journal.Log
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
