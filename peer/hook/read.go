package hook

import (
	"context"
	"errors"
	"sync"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// maxReadBytes is how much text one answer to DoRead holds, so that it fits in a line with every byte escaped. Each message
// counts readOverhead more. The rest waits for the next request.
const (
	maxReadBytes = 256 << 10
	readOverhead = 64
)

// Cursor says where the lab's reader reads. A peer has one subscription for it.
type Cursor struct {
	// Subscription is a number from 1. With another one than the last time, the peer ends the subscription and begins a new one.
	Subscription int `json:"subscription"`
	// Position is where a new subscription resumes. Empty is from now on.
	Position string `json:"position,omitempty"`

	// Group makes it a member of that consumer group, which gets all topics. A peer has one beside its subscription.
	Group string `json:"group,omitempty"`
	Share bool   `json:"share,omitempty"`
	// Handled is how many of the member's messages are handled, in all. The answer has those that follow, so a request can be repeated.
	Handled int `json:"handled,omitempty"`
}

// Batch is the answer to DoRead: what has come since the last one, of other peers and of this one.
type Batch struct {
	Messages []api.Message `json:"messages,omitempty"`
	Position string        `json:"position"`         // behind them
	Missed   uint64        `json:"missed,omitempty"` // as the subscription has counted since it began
	Gaps     uint64        `json:"gaps,omitempty"`   // likewise

	// Of a member, which has no position.
	Admitted bool   `json:"admitted,omitempty"` // its group gets all that is published from now on
	Ended    string `json:"ended,omitempty"`    // why it has ended, if it has
}

// labReader is the subscription that a lab reads.
type labReader struct {
	mu     sync.Mutex
	number int
	sub    *node.Subscription
	worker labWorker
}

// read returns what is there, without waiting.
func (r *labReader) read(n *node.Node, c *Cursor) (*Batch, error) {
	if c == nil || c.Subscription < 1 {
		return nil, errors.New("the request names no subscription")
	}
	if c.Group != "" {
		return r.worker.work(n, c)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Subscription < r.number {
		return nil, errors.New("that subscription has ended")
	}
	if c.Subscription > r.number {
		if err := r.subscribe(n, c); err != nil {
			return nil, err
		}
	}
	now, cancel := context.WithCancel(context.Background())
	cancel()
	b := &Batch{}
	size := 0
	for m := range r.sub.All(now) {
		b.Messages = append(b.Messages, api.ToMessage(&m))
		size += weight(&m)
		if size >= maxReadBytes {
			break
		}
	}
	b.Position = r.sub.Position()
	b.Missed = r.sub.Missed()
	b.Gaps = r.sub.Gaps()
	return b, nil
}

func (r *labReader) subscribe(n *node.Node, c *Cursor) (err error) {
	var sub *node.Subscription
	if c.Position == "" {
		sub = n.SubscribeAll()
	} else if sub, err = n.ResumeAll(c.Position); err != nil {
		return err
	}
	if r.sub != nil {
		r.sub.Close()
	}
	r.sub = sub
	r.number = c.Subscription
	return nil
}
