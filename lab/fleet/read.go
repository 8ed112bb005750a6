package fleet

import (
	"context"

	"hearsay/peer/hook"
)

// Readable is a Fleet at whose peers a reader can subscribe and resume, as a user's program does.
type Readable interface {
	// Read returns what a subscription at a peer has got since the last call, without waiting for more.
	Read(ctx context.Context, peer int, c Cursor) (*Batch, error)
}

// Cursor says which subscription is read, and where it resumes if it is new.
type Cursor = hook.Cursor

// Batch is some messages of a subscription, its position behind them, and what it was told is missing.
type Batch = hook.Batch
