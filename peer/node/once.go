package node

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"

	"hearsay/peer/journal"
)

const (
	// onceMost is how many keys PublishOnce remembers. At the limit it forgets the oldest.
	onceMost = 4096
	// MaxKey is the longest key of PublishOnce, in bytes: a UUID has 36.
	MaxKey = 128
)

// ErrKeyUsed is returned by PublishOnce for a key under which it has published another text.
var ErrKeyUsed = errors.New("the same id was given to another text, topic or header before, and that one stands: take a new id")

// once remembers what was published under a key.
type once struct {
	turn      chan struct{} // holds a token while nobody publishes under a key
	published map[string]publishedOnce
	keys      []string // a ring
	oldest    int
	seed      maphash.Seed
}

type publishedOnce struct {
	text     uint64 // its hash
	receipt  Receipt
	restored *journal.Record // with no more of its body than the head; nil if this run has saved it
}

func newOnce() once {
	o := once{turn: make(chan struct{}, 1), published: map[string]publishedOnce{}, seed: maphash.MakeSeed()}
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
	hash := maphash.Bytes(o.seed, p.identity())
	if before, ok := o.published[key]; ok && before.text == hash {
		n.saveAgain(key, before, p.Text)
		return before.receipt, nil
	} else if ok {
		return Receipt{}, ErrKeyUsed
	}
	if err := n.refuseKey(); err != nil {
		return Receipt{}, err
	}
	r, err := n.post(ctx, p)
	if err != nil {
		return r, err
	}
	o.remember(key, publishedOnce{text: hash, receipt: r})
	return r, nil
}

// remember notes what was published under a key, and forgets the oldest key if there is no room.
func (o *once) remember(key string, p publishedOnce) {
	_, known := o.published[key]
	o.published[key] = p
	switch {
	case known:
	case len(o.keys) < onceMost:
		o.keys = append(o.keys, key)
	default:
		delete(o.published, o.keys[o.oldest])
		o.keys[o.oldest] = key
		o.oldest = (o.oldest + 1) % onceMost
	}
}
