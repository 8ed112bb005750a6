package fleet

import (
	"context"
	"time"

	"hearsay/peer/node"
)

// Post is a message that may have a topic and headers, and may set a kept value. The lab does not use its Key.
type Post = node.Post

// Poster is a Fleet whose peers support topics.
type Poster interface {
	// Post is like Fleet.Publish, but the message may have a topic, headers and other options.
	Post(ctx context.Context, peer int, p Post) (Published, error)
}

// Keeper is a Fleet whose peers can be asked for their kept values.
type Keeper interface {
	// Values returns the values in a peer's table, sorted by topic. A peer that has just started may not have loaded them yet.
	Values(ctx context.Context, peer int) ([]Message, error)
}

// Asker is a Fleet whose peers can publish requests.
type Asker interface {
	// Ask publishes a request and returns the first answer, or nil if none arrives in time.
	Ask(ctx context.Context, peer int, request Post, within time.Duration) (*Message, error)
}

// ErrNoTopics is returned if the peers support only plain messages. It matches ErrCannot.
var ErrNoTopics = Cannot("these peers do not support topics, headers, kept values or transient messages: send a plain message")

// Send publishes a message at a peer of any fleet.
func Send(ctx context.Context, f Fleet, peer int, p Post) (Published, error) {
	if err := p.Check(); err != nil {
		return Published{}, err
	}
	if p.Topic == "" && !p.Transient {
		return f.Publish(ctx, peer, p.Text)
	}
	poster, can := f.(Poster)
	if !can || Foreign(f) {
		return Published{}, ErrNoTopics
	}
	return poster.Post(ctx, peer, p)
}
