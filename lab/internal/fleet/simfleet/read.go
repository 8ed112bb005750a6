package simfleet

import (
	"context"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

// subscription is the lab's single subscription at a peer.
type subscription struct {
	*sim.Subscription
	number int
}

// Read implements fleet.Readable.
func (f *Fleet) Read(_ context.Context, peer int, c fleet.Cursor) (*fleet.Batch, error) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	p, err := f.running(peer)
	if err != nil {
		return nil, err
	}
	if c.Group != "" {
		return p.work(&c)
	}
	if p.sub.Subscription == nil || p.sub.number != c.Subscription {
		sub, err := p.host.Subscribe(c.Position)
		if err != nil {
			return nil, err
		}
		if p.sub.Subscription != nil {
			p.sub.Close()
		}
		p.sub = subscription{sub, c.Subscription}
	}
	b := &fleet.Batch{}
	for _, m := range p.sub.Take() {
		b.Messages = append(b.Messages, *message(m))
	}
	b.Position = p.sub.Position()
	b.Missed = p.sub.Missed()
	b.Gaps = p.sub.Gaps()
	return b, nil
}
