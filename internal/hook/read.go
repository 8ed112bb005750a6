package hook

import (
	"context"
	"errors"
	"sync"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// maxReadBytes limits the message bytes in one reply to DoRead, so that the reply fits into one line of the lab protocol even
// if every byte is escaped. Each message counts an extra readOverhead bytes. Remaining messages wait for the next request.
const (
	maxReadBytes = 256 << 10
	readOverhead = 64
)

// Cursor holds the parameters of a DoRead request. The peer keeps one subscription open for the lab between requests.
type Cursor struct {
	// Subscription numbers the lab's subscriptions, starting at 1. If the number is higher than in the previous request, the
	// peer closes the current subscription and opens a new one.
	Subscription int `json:"subscription"`
	// Position is where a new subscription resumes. If it is empty, the subscription gets only new messages.
	Position string `json:"position,omitempty"`

	// Group, if set, makes the request read as a member of that consumer group, which receives all topics. The peer keeps one
	// such member in addition to the subscription.
	Group string `json:"group,omitempty"`
	Share bool   `json:"share,omitempty"`
	// Handled is the total number of messages that the group member has acknowledged. The reply has the messages after those,
	// so a request is safe to retry.
	Handled int `json:"handled,omitempty"`
}

// Batch is the reply to DoRead. It has the messages that arrived since the previous reply, including this peer's own.
type Batch struct {
	Messages []api.Message `json:"messages,omitempty"`
	Position string        `json:"position"`         // the position after the last of Messages
	Missed   uint64        `json:"missed,omitempty"` // the subscription's total count of missed messages
	Gaps     uint64        `json:"gaps,omitempty"`   // the subscription's total count of gaps

	// These fields are set only for a member of a consumer group. Such a member has no Position.
	Admitted bool   `json:"admitted,omitempty"` // the member has joined, so its group gets every later message
	Ended    string `json:"ended,omitempty"`    // why the member has stopped; empty while it runs
}

// labReader holds the subscription through which the lab (the test harness) polls a peer for its
// messages.
type labReader struct {
	mu     sync.Mutex
	number int
	sub    *node.Subscription
	worker labWorker
}

// read returns the messages that are available now. It does not wait for more.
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
