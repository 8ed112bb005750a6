package node

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
)

// These are the names by which a program refers to the internal types in this package's fields and signatures. For
// the members of one, name its internal package, as in `go doc hearsay/internal/core/plumtree.Event`.
type (
	// ID identifies one run of a peer. See [NewID].
	ID = wire.ID
	// Origin identifies the sequence of messages that one run of a peer publishes. See [Receipt].
	Origin = wire.Origin
	// Reason says why a link has ended, or was refused.
	Reason = wire.Reason
	// TraceContext is the trace and the span that a message belongs to. See [InTrace].
	TraceContext = wire.Context
	// TraceID identifies a trace.
	TraceID = wire.TraceID
	// Delays counts how long messages took to arrive. See [MessageStatus].
	Delays = journal.Delays
	// Datagram is one packet that a [Multicast] has received.
	Datagram = discovery.Datagram

	// OverlayEvent tells a [Telemetry] of a discovery, a dial or a change of links.
	OverlayEvent = overlay.Event
	// BroadcastEvent tells a [Telemetry] of one step of a message.
	BroadcastEvent = plumtree.Event
	// Announcement tells a [Telemetry] that the peer has announced itself.
	Announcement = mesh.Announced
)

// The kinds of [OverlayEvent].
const (
	OverlayDiscovered = overlay.Discovered // An announcement told of a new peer, or of another root.
	OverlayDialled    = overlay.Dialled    // A dial of this peer has ended.
	OverlayAccepted   = overlay.Accepted   // The handshake of another peer's dial has ended.
	OverlayHealed     = overlay.Healed     // The peer has its links again, or no candidate is left.
	OverlayLost       = overlay.Lost       // A link has ended.
	OverlayRooted     = overlay.Rooted     // The peer follows another root.
)

// The kinds of [BroadcastEvent].
const (
	BroadcastPublished = plumtree.Published // This peer has published a message.
	BroadcastProcessed = plumtree.Processed // A message has arrived. The event has an outcome.
	BroadcastCaughtUp  = plumtree.CaughtUp  // The peer has fetched what a new neighbor had.
	BroadcastGrafted   = plumtree.Grafted   // The peer has asked a neighbor for messages.
	BroadcastLost      = plumtree.Lost      // Messages can no longer be had.
	BroadcastSynced    = plumtree.Synced    // A message of this peer is on its disk.
)

// The outcomes of a [BroadcastEvent] of the kind [BroadcastProcessed].
const (
	OutcomeDelivered = plumtree.Delivered
	OutcomeDuplicate = plumtree.Duplicate
	OutcomeDropped   = plumtree.Dropped
)
