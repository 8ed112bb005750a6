// Package gateway gives the MQTT and HTTP servers access to the parts of a node that are not public. It contains no logic.
package gateway

import (
	"context"
	"iter"
	"net/netip"
	"time"

	"golang.org/x/sync/semaphore"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/shell/sending"
)

// Node stands for *node.Node, Feed for *node.Feed, Worker for *node.Worker, and Receipt for
// *node.Receipt. They are interfaces because package node imports this package.
type (
	Node    interface{ ID() wire.ID }
	Feed    interface{ Lost() (missed, gaps uint64) }
	Worker  interface{ Confirm(count int) error }
	Receipt interface{ TraceID() string }
)

// Open returns the internals of a running node. Package node assigns this variable, because this
// package cannot import it.
var Open func(Node) *Core

// Config stands for *node.Config.
type Config interface{ Check() error }

// Confine is like Core.Confine, but for a node that has not started yet. Package node assigns it.
var Confine func(Config)

// Loop is the part of the node's event loop that a server may use. Package loop documents the methods.
type Loop interface {
	Now() time.Time
	Call(context.Context, func(now time.Time)) error
	Try(func(now time.Time)) bool
}

// Core gives access to the internals of a running node.
type Core struct {
	Loop
	// Sender publishes the messages of MQTT clients, by the same path as Node.Send.
	Sender *sending.Sender
	// Await is like Node.Await, but needs no slice of all receipts. unconfirmed means that the
	// messages are acknowledged although only this node's memory is known to have them.
	Await func(context.Context, iter.Seq[Receipt]) (unconfirmed bool, err error)
	// SkipsNeighbor reports whether Await would return unconfirmed at once for one copy. If so, it
	// warns as Await does, and the caller can acknowledge without Await.
	SkipsNeighbor func() bool
	// Folder is the path of the node's data folder, or empty if it has none.
	Folder string
	// Interfaces is Config.Interfaces.
	Interfaces []string
	// SyncValues waits until the kept values are on disk. Without a data folder, it returns nil at once.
	SyncValues func(context.Context) error
	// SetBytes is the value of --retain-bytes if that flag was given. Otherwise it is the default for a peer without a data
	// folder.
	SetBytes int64
	// AdmitClient returns an error if a client's address is outside the node's perimeter. who
	// describes the client for the node's warning.
	AdmitClient func(who string, from netip.Addr) error
	// CheckDoors returns an error if the node's links would bypass MQTT's passwords or ACL.
	CheckDoors func() error
	// Confine narrows the node's perimeter to loopback, unless it has a key or expects to be open.
	Confine func() error
	// Linger lets Node.Close wait for up to mesh.LingerFor while a neighbor copies what only this node has.
	Linger func()
	// Join is like Node.Join, but waits for as long as the node is loading the kept values.
	Join func(context.Context, group.Options) (Worker, error)
	// Crashes returns, for the batch that Worker.Next last returned, how often a consumer has
	// crashed on each message. The keys are indexes into the batch. Only the goroutine that calls
	// Next may use it. See group.Member.Crashes.
	Crashes func(Worker) map[int]int
	// ConfirmStride is like node.Feed.Confirm for each of the messages that a stride stands for.
	ConfirmStride func(Feed, *journal.Stride)
	// Losses returns the total losses of a node.Feed or a node.Worker, without transient messages.
	Losses func(Feed) readers.Losses
	// LossesCounted returns a number that rises after the result of Losses has changed for any feed.
	LossesCounted func() uint64
	// CountLoss adds a loss to the node's status. The node itself counts those of feeds and workers.
	CountLoss func(readers.Losses)
	// CountExpired counts a message that is dropped because it has expired in a bridge connection.
	CountExpired func()
	// Readiness is like Node.Status, but examines no reader.
	Readiness func(context.Context) (Readiness, error)
	// OpenValues is like Node.Snapshot, but uses little memory however many clients call it.
	OpenValues func(ctx context.Context, filters []string) (ValuePages, error)
	// Copies is the number of kept values that may be copied for all clients together. A client
	// whose list does not fit must read it in pages.
	Copies *semaphore.Weighted

	// The remaining fields may be used only on the event loop.
	Log *journal.Log
	// WithReader moves any new messages from the log into a feed's queue, and then calls the
	// function with the feed's underlying reader.
	WithReader func(Feed, func(*readers.Reader))
	// WithMember applies the acknowledgements that a consumer group worker has made so far, and
	// then calls the function with the worker's underlying group.Member.
	WithMember func(Worker, func(*group.Member))
	// FillAll makes the current iteration of the event loop pass new messages to all subscribers,
	// including idle ones.
	FillAll func() bool
	// Wake is like FillAll, but for one feed.
	Wake func(Feed)
	// ResumeAlone ends the node's search for the values and tokens of other peers, if it has restarted on a
	// data folder that knows no other machine.
	ResumeAlone func(now time.Time)
	// SetOverlay sets the node's only Overlay. A nil argument removes it.
	SetOverlay func(Overlay)
}

// ValuePages yields kept values in the order of their topics. If there is more than one page, each
// has the values of the time at which it is read.
type ValuePages interface {
	// Alone is node.Snapshot.Alone.
	Alone() bool
	// Next returns the next page, which is empty at the end.
	Next(context.Context) ([]journal.Message, error)
	// Close must be called once.
	Close()
}

// Readiness is the part of a node's status that GET /readyz reports.
type Readiness struct {
	Ready    bool
	Stopping bool
	Links    int
	AloneMS  int64
}

// Overlay lets the MQTT server change what local subscribers read, without changing the log or
// affecting other peers. It does not apply to a node.Feed, whose owner makes such changes itself.
// The event loop calls its methods.
type Overlay interface {
	// Values modifies the list of kept values that match the filters, or of all kept values if there are no filters.
	Values(filters []wire.Filter, list []journal.Message) []journal.Message
	// Reader returns the Amender that may add messages to what a new subscriber receives.
	Reader(*readers.Options) readers.Amender
}
