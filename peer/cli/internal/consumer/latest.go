package consumer

import (
	"context"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// deletionWithin is how long the reader searches the log for the deletion of a value that the peer no longer has. If it
// finds none in that time, it handles the value.
const deletionWithin = 2 * time.Second

// isReplaced reports whether m sets or deletes a value for which the peer has a newer update.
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
			replaced = values[0].Version > m.Version // after a switch to another peer, that peer may lag
		case len(values) > 0:
			replaced = values[0].ID != m.ID
		case m.Text != "":
			replaced = deletionFollows(ctx, peer, m)
		}
		return nil
	})
	return replaced, err
}

// deletionFollows reports whether the log has a deletion of the value after m. A missing value does not prove a deletion:
// the peer's table may be full, or the peer may have restarted. Skipping the message in those cases would lose it.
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
