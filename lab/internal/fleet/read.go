package fleet

import (
	"context"

	"hearsay/internal/hook"
)

// Readable is a Fleet at whose peers a reader can subscribe and resume, as a user's program does.
type Readable interface {
	// Read returns what a subscription at a peer has received since the last call. It does not wait for more.
	Read(ctx context.Context, peer int, c Cursor) (*Batch, error)
}

// Cursor identifies the subscription to read. For a new subscription, it also gives the position to resume from.
type Cursor = hook.Cursor

// Batch holds messages of a subscription, the position after those messages, and the losses that were reported to the
// subscription.
type Batch = hook.Batch
