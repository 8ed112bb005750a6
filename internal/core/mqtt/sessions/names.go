// Package sessions stores the persistent sessions of MQTT clients as kept values, and merges them. The package is pure.
//
// Each peer writes only its own [Record] of a session. So a client that moves between peers during a partition leaves several
// records. The peer to which the client is connected merges the records, and deletes the others. The parts merge as follows:
//
//   - The filters are an observed-remove set.
//   - Positions cannot be merged: their maximum would skip messages, and their minimum would repeat all messages of the
//     session. So the session uses the position of the latest connection. Messages that were queued only in another record
//     become a [Backlog].
//   - [Watermarks] record which kept values the client has received. A merge takes their minimum.
package sessions

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"hearsay/internal/core/wire"
)

const (
	// Topics is the topic prefix of session records. HASH/PEER follows.
	Topics = "$hearsay/client/"
	// OldTopics is the topic prefix in release 0.4.0, which has one record per session. HASH follows.
	OldTopics = "$hearsay/session/"
	// ReceivedTopics is the topic prefix of the packet IDs that a client's abandoned connections have
	// left. HASH follows. The value is a Record with only ClientID, Since and Received.
	ReceivedTopics = "$hearsay/received/"
	// Tokens is the prefix of the presence name of every connected client.
	Tokens = "mqtt/"
)

// Filters returns the topic filters that match all session records.
func Filters() []string { return []string{Topics + "+/+", OldTopics + "+"} }

// Hash returns the topic level that represents a client ID. Stored topics contain it, so the function must never change.
func Hash(clientID string) string {
	sum := sha256.Sum256([]byte(clientID))
	return hex.EncodeToString(sum[:16])
}

// HashIn returns the client ID's hash from the topic of a session record, or the empty string for any other topic.
func HashIn(topic string) string {
	for _, prefix := range [2]string{Topics, OldTopics} {
		if rest, ok := strings.CutPrefix(topic, prefix); ok {
			hash, _, _ := strings.Cut(rest, "/")
			return hash
		}
	}
	return ""
}

// TokenName returns a client's presence name. The peer holds the name while the client is connected, and during its will delay.
// The name contains the client ID, escaped like a URL path segment. If that is too long, it contains the ID's hash.
func TokenName(clientID string) string {
	name := []byte(Tokens)
	for _, c := range []byte(clientID) {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if alphanumeric || strings.IndexByte("-_.~$&=:@", c) >= 0 {
			name = append(name, c)
		} else {
			name = fmt.Appendf(name, "%%%02X", c)
		}
	}
	if len(name) > wire.MaxTopic {
		return Tokens + "%%" + Hash(clientID)
	}
	return string(name)
}
