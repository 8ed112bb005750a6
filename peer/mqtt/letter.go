package mqtt

import (
	"context"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/node"
)

// postFrom converts a delivered message back into a Post, so that it can be published as a dead letter.
func (s *gate) postFrom(m *node.Message) node.Post {
	post := node.Post{Topic: m.Topic, Headers: m.Headers, Text: m.Text, Keep: m.Kept, Key: wire.KeyText(m.Key())}
	if m.TTL > 0 {
		post.TTL = max(s.node.TimeLeft(m), time.Millisecond)
	}
	return post
}

// postLetter publishes a dead letter on topic, without waiting until it is on disk or replicated.
// The letter has an idempotency key, so a message that fails again at this peer, for example after a restart, gets no second letter.
func (s *gate) postLetter(ctx context.Context, topic string, f deadletter.Failure) (receipt sent, err error) {
	key := outbox.BridgeKey(topic, f.ID, f.Message.Topic, f.Message.Text)
	letter, _ := f.Letter(topic)
	if len(letter.Text) < len(f.Message.Text) {
		// The payload does not fit in the dead letter, so publish it in parts.
		// The parts belong to the original topic, because subscribers look for them there when the dead letter is replayed.
		if err := acquire(ctx, s.partsLock); err != nil {
			return sent{}, err
		}
		defer func() { <-s.partsLock }()
		whole := write{Post: f.Message}
		whole.Keep = false
		manifest, receipts, err := s.postParts(ctx, whole)
		if err != nil {
			return sent{}, err
		}
		receipt.parts = receipts
		f.Message = headOf(f.Message, manifest)
		letter, _ = f.Letter(topic)
	}
	letter.Key = key
	letter.Bulk = true
	receipt.head, err = s.post(ctx, write{Post: letter})
	return receipt, err
}
