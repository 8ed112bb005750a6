package node

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"

	"hearsay/internal/outbox"
)

// MaxKey is the longest key of PublishOnce, in bytes: a UUID has 36.
const MaxKey = 128

// ErrKeyUsed is returned by PublishOnce for a key under which it has published another text.
var ErrKeyUsed = errors.New("the same id was given to another text, topic or header before, and that one stands: take a new id")

// once is the outbox's keys, with what goroutines need to share them.
type once struct {
	turn chan struct{} // holds a token while nobody publishes under a key
	keys outbox.Keys
}

func newOnce() once {
	o := once{turn: make(chan struct{}, 1), keys: outbox.NewKeys(maphash.MakeSeed())}
	o.turn <- struct{}{}
	return o
}

// PublishOnce is Publish for a caller that does not know whether an earlier try succeeded. If this node has published a
// message under the same key, it publishes nothing, and returns that message's receipt, or ErrKeyUsed if its text was another
// one. It remembers the last 4096 keys. Other nodes do not know them.
//
// With Config.Data the keys outlive a restart, and the message is synced before other peers get it. While the disk fails, a new
// key is refused with ErrNotSaved.
func (n *Node) PublishOnce(ctx context.Context, key string, text []byte) (Receipt, error) {
	return n.sendOnce(ctx, &Post{Key: key, Text: text})
}

func (n *Node) sendOnce(ctx context.Context, p *Post) (Receipt, error) {
	key := p.Key
	if p.Transient {
		return Receipt{}, p.Check()
	}
	if len(key) > MaxKey {
		return Receipt{}, fmt.Errorf("the key has %d bytes, the limit is %d", len(key), MaxKey)
	}
	o := &n.once
	select {
	case <-o.turn:
		defer func() { o.turn <- struct{}{} }()
	case <-ctx.Done():
		return Receipt{}, context.Cause(ctx)
	}
	head := p.head()
	if p.Keep {
		head.Version = 1
	}
	fingerprint := o.keys.Fingerprint(head, p.Text)
	if retry, known := o.keys.Retry(key, fingerprint, p.Text); retry.Conflict {
		return Receipt{}, ErrKeyUsed
	} else if known {
		n.saveAgain(retry.Resave)
		return Receipt{Origin: retry.ID.Origin, Seq: retry.ID.Seq, parent: retry.Parent}, nil
	}
	if err := n.refuseKey(); err != nil {
		return Receipt{}, err
	}
	r, err := n.post(ctx, p)
	if err != nil {
		return r, err
	}
	o.keys.Remember(key, fingerprint, outbox.ID{Origin: r.Origin, Seq: r.Seq}, r.parent)
	return r, nil
}
