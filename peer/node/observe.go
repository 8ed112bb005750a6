package node

import (
	"context"
	"time"

	"hearsay/peer/node/internal/shell"
)

// Telemetry is told what a node does, on the node's own loop, so its methods must not block. The one in package
// telemetry speaks OpenTelemetry; a program that embeds a node without it does not carry its exporters.
type Telemetry interface {
	// Sample decides whether a trace that begins here, or goes on here from a valid parent, is recorded.
	Sample(parent TraceContext, trace TraceID) bool
	Overlay(...OverlayEvent)
	Broadcast(...BroadcastEvent)
	Announced(...Announcement)
}

// TraceLimiter is a Telemetry that limits how many messages are traced. The publisher decides, so that under load there
// are fewer traces and each is whole.
type TraceLimiter interface {
	// Admit decides whether a message that is published now, and that Sample chose, is traced.
	Admit(now time.Time) bool
}

// InTrace returns a context whose span is c: what is published or logged with it belongs to that trace.
func InTrace(ctx context.Context, c TraceContext) context.Context { return shell.InTrace(ctx, c) }
