package consumer

import (
	"context"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// deletionWithin is how long a peer may take to show the deletion of a value that it lacks. After that the value is handled.
const deletionWithin = 2 * time.Second

// isReplaced reports whether m sets or deletes a value, and the peer has a later word on its topic.
func isReplaced(ctx context.Context, conn *connection, m *api.Message) (replaced bool, err error) {
	if !m.Kept {
		return false, nil
	}
	err = conn.call(ctx, func(peer *api.Client) error {
		values, err := peer.Values(ctx, m.Topic)
		switch {
		case err != nil:
			return err
		case len(values) > 0 && values[0].Version != "" && m.Version != "":
			replaced = values[0].Version > m.Version // after a move, the peer may lag
		case len(values) > 0:
			replaced = values[0].ID != m.ID
		case m.Text != "":
			replaced = deletionFollows(ctx, peer, m)
		}
		return nil
	})
	return replaced, err
}

// deletionFollows looks ahead in the log. That a peer lacks a value proves no deletion: its table may be full, or it may have
// restarted. To skip the message then would lose it.
func deletionFollows(ctx context.Context, peer *api.Client, m *api.Message) bool {
	ctx, cancel := context.WithTimeout(ctx, deletionWithin)
	defer cancel()
	feed, err := peer.Subscribe(ctx, node.ListenOptions{Topics: []string{m.Topic}, Position: m.Position})
	if err != nil {
		return false
	}
	defer feed.Close()
	for {
		line, err := feed.Next()
		if err != nil {
			return false
		}
		if line.Kept && line.Text == "" {
			return true
		}
	}
}
