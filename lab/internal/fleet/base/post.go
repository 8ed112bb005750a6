package base

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/hook"
	"hearsay/internal/tracelabel"
	"hearsay/lab/internal/fleet"
)

// Post implements fleet.Poster.
func (b *Fleet[R]) Post(ctx context.Context, peer int, p fleet.Post) (fleet.Published, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, publishWithin, fmt.Errorf("peer %d does not answer within %v", peer, publishWithin))
	defer cancel()
	request := hook.RequestFor(p)
	request.SentBy = string(tracelabel.SenderOf(ctx))
	reply, err := b.ask(ctx, peer, request)
	if err != nil {
		return fleet.Published{}, explainOld(err)
	}
	if reply.Published == nil {
		return fleet.Published{}, errors.New("the peer did not report what it published")
	}
	if reply.Published.Saved {
		b.Emit(fleet.Event{At: time.Now(), Kind: fleet.Saved, Peer: peer, Message: &fleet.Message{ID: reply.Published.ID, Seq: reply.Published.Seq}})
	}
	return *reply.Published, nil
}

// Values implements fleet.Keeper.
func (b *Fleet[R]) Values(ctx context.Context, peer int) ([]fleet.Message, error) {
	var all []fleet.Message
	for after := ""; ; after = all[len(all)-1].Topic {
		page, err := b.valuesAfter(ctx, peer, after)
		if err != nil {
			return nil, err
		}
		all = append(all, page.List...)
		if !page.More || len(page.List) == 0 {
			return all, nil
		}
	}
}

func (b *Fleet[R]) valuesAfter(ctx context.Context, peer int, topic string) (*hook.Values, error) {
	ctx, cancel := context.WithTimeout(ctx, publishWithin) // a new peer first waits for its neighbors' values
	defer cancel()
	reply, err := b.ask(ctx, peer, hook.Request{Do: hook.DoValues, Topic: topic})
	if err != nil {
		return nil, explainOld(err)
	}
	if reply.Values == nil {
		return nil, fleet.ErrNoTopics
	}
	return reply.Values, nil
}

// explainOld replaces the "unknown request" error of an older peer with an error that names the remedy.
func explainOld(err error) error {
	if strings.HasPrefix(err.Error(), "unknown request") {
		return fleet.Cannot("the peers are older than this lab, and do not support topics or requests: build their image again (docker compose build)")
	}
	return err
}
