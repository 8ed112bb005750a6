package node

import (
	"context"

	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/sending"
)

// MaxKey is the longest key of PublishOnce, in bytes: a UUID has 36.
const MaxKey = outbox.MaxKey

// ErrKeyUsed is returned by PublishOnce for a key under which it has published another text.
var ErrKeyUsed = outbox.ErrKeyUsed

// PublishOnce is Publish for a caller that does not know whether an earlier try succeeded. If this node has published a
// message under the same key, it publishes nothing, and returns that message's receipt with Repeated set, or ErrKeyUsed if its
// text was another one. It remembers the last 4096 keys. Other nodes do not know them.
//
// With Config.Data the keys outlive a restart, and the message is synced before other peers get it. While the disk fails, a new
// key is refused with ErrNotSaved.
func (n *Node) PublishOnce(ctx context.Context, key string, text []byte) (Receipt, error) {
	post := outbox.Post{Key: key, Text: text}
	accepted, err := n.sender.Post(ctx, &post, sending.Options{Parent: parentOf(ctx), Once: true})
	receipt := receiptOf(accepted)
	if err == nil && n.cfg.Copies > 0 {
		err = n.Await(ctx, receipt)
	}
	return receipt, err
}
