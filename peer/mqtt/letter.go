package mqtt

import (
	"context"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/node"
)

// postFrom converts a message back into a Post, for use in a dead letter.
func (s *gate) postFrom(m *node.Message) node.Post {
	post := node.Post{Topic: m.Topic, Headers: m.Headers, Text: m.Text, Keep: m.Kept, Key: wire.KeyText(m.Key())}
	if m.TTL > 0 {
		post.TTL = max(s.node.TimeLeft(m), time.Millisecond)
	}
	return post
}

// postLetter publishes a dead letter, and does not wait for copies. If the same message fails again at this peer, for example after a
// restart, it gets no second dead letter.
func (s *gate) postLetter(ctx context.Context, topic string, f deadletter.Failure) (receipt sent, err error) {
	key := outbox.BridgeKey(topic, f.ID, f.Message.Topic, f.Message.Text)
	letter, _ := f.Letter(topic)
	if len(letter.Text) < len(f.Message.Text) {
		// The parts are stored under the event's own topic, where readers look for them after a replay.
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
