package base

import (
	"context"
	"errors"

	"hearsay/internal/hook"
	"hearsay/lab/internal/fleet"
)

// Read implements fleet.Readable.
func (b *Fleet[R]) Read(ctx context.Context, peer int, c fleet.Cursor) (*fleet.Batch, error) {
	ctx, cancel := context.WithTimeout(ctx, AnswerWithin)
	defer cancel()
	reply, err := b.ask(ctx, peer, hook.Request{Do: hook.DoRead, Cursor: &c})
	if err != nil {
		return nil, err
	}
	if reply.Batch == nil {
		return nil, errors.New("the peer did not report what it has read")
	}
	return reply.Batch, nil
}
