package base

import (
	"context"
	"fmt"
	"time"

	"hearsay/internal/hook"
	"hearsay/lab/internal/fleet"
)

// Ask implements fleet.Asker.
func (b *Fleet[R]) Ask(ctx context.Context, peer int, request fleet.Post, within time.Duration) (*fleet.Message, error) {
	request.TTL = within
	if err := request.CheckRequest(); err != nil {
		return nil, err
	}
	if within == 0 {
		return nil, fmt.Errorf("a request's timeout must be positive, not %v", within)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, within+publishWithin, fmt.Errorf("peer %d does not answer", peer))
	defer cancel()
	reply, err := b.ask(ctx, peer, hook.Request{Do: hook.DoAsk, Topic: request.Topic, Headers: request.Headers, Text: request.Text, Patience: within})
	if err != nil {
		return nil, explainOld(err)
	}
	return reply.Answer, nil
}
