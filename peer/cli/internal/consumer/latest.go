package consumer

import (
	"context"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// deletionWithin is how long --latest searches the peer's log for the deletion of a value that the
// peer no longer has. If it finds a deletion, it skips the value. Otherwise it handles the value.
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
			// Compare versions, not IDs. After a reconnect to another peer, that peer's value may
			// be older than m.
			replaced = values[0].Version > m.Version
		case len(values) > 0:
			replaced = values[0].ID != m.ID
		case m.Text != "":
			replaced = deletionFollows(ctx, peer, m)
		}
		return nil
	})
	return replaced, err
}

// deletionFollows reports whether the peer's log has a deletion of m's topic after m. It is not
// enough that the peer has no value for the topic: the peer may have had no room for the value, or
// may have restarted. Skipping m in those cases would lose it.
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
