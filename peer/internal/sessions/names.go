// Package sessions is the persistent sessions of MQTT clients, as kept values have them. It is pure.
//
// A peer writes only its own [Record] of a session, so a client that moves in a partition leaves several. The peer that has the
// client merges them, and deletes the others. Filters are an observed-remove set. Positions cannot be merged: their maximum skips
// messages, and their minimum repeats a session's whole life. So the latest connection gives the position, and what only another
// record was due becomes a [Backlog]. Which kept values the client has is said by [Watermarks], and a merge takes their minimum.
package sessions

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"hearsay/peer/wire"
)

const (
	// Topics begins the topic of every record: HASH/PEER follows.
	Topics = "$hearsay/client/"
	// OldTopics begins that of a session's one record in release 0.4.0: HASH follows.
	OldTopics = "$hearsay/session/"
	// Tokens begins the presence name of every connected client.
	Tokens = "mqtt/"
)

// Filters select all records.
func Filters() []string { return []string{Topics + "+/+", OldTopics + "+"} }

// Hash stands for a client ID in one level of a topic. Stored topics have it, so it must never change.
func Hash(clientID string) string {
	sum := sha256.Sum256([]byte(clientID))
	return hex.EncodeToString(sum[:16])
}

// HashIn returns that in the topic of a record, or the empty string for any other topic.
func HashIn(topic string) string {
	for _, prefix := range [2]string{Topics, OldTopics} {
		if rest, ok := strings.CutPrefix(topic, prefix); ok {
			hash, _, _ := strings.Cut(rest, "/")
			return hash
		}
	}
	return ""
}

// TokenName is the presence name that is held while a client is connected, and while its will waits for its delay. It has the
// ID, escaped as a segment of a URL's path, or its hash if that is too long.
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
