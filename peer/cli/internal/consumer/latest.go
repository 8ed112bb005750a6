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
func isReplaced(ctx context.Context, conn *api.Reconnector, m *api.Message) (bool, error) {
	if !m.Kept {
		return false, nil
	}
	current, err := fetchValues(ctx, conn, []string{m.Topic})
	if err != nil {
		return false, err
	}
	return current.replace(ctx, conn, m), nil
}

// currentValues has the peer's values of some topics. A topic without a value has no entry.
type currentValues map[string]*api.Message

func fetchValues(ctx context.Context, conn *api.Reconnector, topics []string) (currentValues, error) {
	current := make(currentValues, len(topics))
	err := conn.Retry(ctx, func(peer *api.Client) error {
		values, err := peer.Values(ctx, topics...)
		for i := range values {
			current[values[i].Topic] = &values[i]
		}
		return err
	})
	return current, err
}

// replace reports whether a later update has replaced or deleted m. The values must have been
// fetched after m arrived, and for its topic.
func (v currentValues) replace(ctx context.Context, conn *api.Reconnector, m *api.Message) bool {
	value := v[m.Topic]
	switch {
	case value == nil:
		return m.Text != "" && deletionFollows(ctx, conn.Client(), m)
	case value.Version != "" && m.Version != "":
		// Compare versions, not IDs. After a reconnect to another peer, that peer's value may
		// be older than m.
		return value.Version > m.Version
	}
	return value.ID != m.ID
}

// deletionFollows reports whether the peer's log has a deletion of m's topic after m. It is not
// enough that the peer has no value for the topic: the peer may have had no room for the value, or
// may have restarted. Skipping m in those cases would lose it.
//
// The message of a consumer group has no position from which to search. The peer's table then shows
// the deletion, as a tombstone with a higher version.
func deletionFollows(ctx context.Context, peer *api.Client, m *api.Message) bool {
	ctx, cancel := context.WithTimeout(ctx, deletionWithin)
	defer cancel()
	inTable := m.Position == ""
	feed, err := peer.Subscribe(ctx, node.ListenOptions{Topics: []string{m.Topic}, Position: m.Position, Current: inTable, Deletions: inTable})
	if err != nil {
		return false
	}
	defer feed.Close()
	for {
		line, err := feed.Next()
		if err != nil || line.Live {
			return false
		}
		if line.Kept && line.Text == "" {
			return !inTable || line.Version > m.Version
		}
	}
}
