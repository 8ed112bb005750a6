package node

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
)

// These are the names by which a program refers to the internal types in this package's fields and signatures.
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
