// Package gateway gives the MQTT server access to the parts of a node that are not public. It contains no logic.
package gateway

import (
	"context"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/shell/sending"
)

// Node stands for *node.Node, Feed for *node.Feed, and Worker for *node.Worker. They are interfaces because
// package node imports this package.
type (
	Node   interface{ ID() wire.ID }
	Feed   interface{ Lost() (missed, gaps uint64) }
	Worker interface{ Confirm(count int) error }
)

// Open returns the core of a node. Package node sets it.
var Open func(Node) *Core

// Loop is the part of the node's event loop that a server may use. Package loop documents the methods.
type Loop interface {
	Now() time.Time
	Call(context.Context, func(now time.Time)) error
	Try(func(now time.Time)) bool
}

// Core gives access to the internals of a running node.
type Core struct {
	Loop
	// Sender accepts the server's messages, in the same way as the messages of the node's own callers.
	Sender *sending.Sender
	// Folder is the path of the node's data folder, or empty if it has none.
	Folder string
	// SetBytes is the value of --retain-bytes if that flag was given. Otherwise it is the default for a peer without a data
	// folder.
	SetBytes int64
	// Crashes returns group.Member.Crashes for the last batch of a worker. Only the caller of Next may use it.
	Crashes func(Worker) map[int]int

	// The remaining fields may be used only on the event loop.
	Log *journal.Log
	// WithReader fills a feed with new messages, and calls the function with the feed's reader.
	WithReader func(Feed, func(*readers.Reader))
	// WithMember applies a worker's confirmations so far, and calls the function with its member.
	WithMember func(Worker, func(*group.Member))
	// FillAll makes the current turn of the event loop deliver to idle readers too.
	FillAll func() bool
	// SetOverlay sets the node's only Overlay. A nil argument removes it.
	SetOverlay func(Overlay)
}

// Overlay modifies what the programs at one peer read. It does not apply to feeds, whose owners handle that themselves. The
// event loop calls its methods.
type Overlay interface {
	// Values modifies the list of kept values that match the filters, or of all kept values if there are no filters.
	Values(filters []wire.Filter, list []journal.Message) []journal.Message
	// Reader returns the Amender for a new reader.
	Reader(*readers.Options) readers.Amender
}
