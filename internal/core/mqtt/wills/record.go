// Package wills decides what happens to the MQTT will of a client that this peer can no longer see. The package is pure.
//
// The peer that holds a connection stores its will in a [Record], and is the one that publishes the will. Other peers cannot
// be sure that a silent client is gone. So they only "show" the will: they deliver it to their own readers, and retract it
// when the client is visible again. The [Board] tracks which wills are due at a peer. A [Viewer] tracks which wills one
// reader has been shown.
//
// A birth is a client's last message on the topic of its will.
package wills

import (
	"fmt"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
)

// Topics is the prefix of the topics under which wills are stored. The peer's ID and a slot number follow it.
// Slot numbers are reused, so clients with random IDs do not leave an ever-growing number of deleted topics behind.
const Topics = "$hearsay/will/"

// Record is a connection's will, stored as JSON in a retained message that all peers receive.
// Other releases read stored records, so fields may only be added.
type Record struct {
	roster.Connection
	Age   time.Duration `json:"age"` // Age is the connection's age when the record was written.
	Delay time.Duration `json:"delay,omitempty"`
	// Version is the version that a retained message on the will's topic would have got when the connection began.
	// A retained message with a lower version is therefore older than the connection.
	Version uint64   `json:"version,omitempty"`
	Will    Message  `json:"will"`
	Birth   *Message `json:"birth,omitempty"`
}

// Message is a will, or a birth message: the client's last message on the topic of its will, such as "online".
type Message struct {
	Topic     string        `json:"topic"`
	Headers   []wire.Header `json:"headers,omitempty"`
	Text      []byte        `json:"text,omitempty"`
	Keep      bool          `json:"keep,omitempty"`
	Transient bool          `json:"transient,omitempty"`
	TTL       time.Duration `json:"ttl,omitempty"`
}

// Covers reports whether the record's retained will should replace v, the current retained message on the will's topic. v may be nil.
func (r *Record) Covers(v *values.Value) bool {
	if v == nil {
		return true
	}
	if w, ok := dating.WriterOf(v); ok && w.Client == r.Client() {
		return w.Since < r.Since || w.Since == r.Since && w.Count != dating.Last
	}
	return v.Version < r.Version || v.Origin.ID() == r.Peer
}

// VersionIn returns the version at which to publish the record's retained will.
// The version is just high enough to replace the topic's value in table.
// So a newer message that has not reached this peer yet still wins over the will.
func (r *Record) VersionIn(table *values.Table) uint64 {
	return max(dating.Following(table, table.Get(r.Will.Topic)), r.Version)
}

// Source identifies the client connection that a will or a birth message belongs to.
// A birth message is one that the client publishes on the topic of its will, such as "online".
type Source struct {
	Client uint64 // Client is the hash of the connection's name.
	Will   uint64 // Will is the hash of the will's topic and payload. It identifies a device under a new client ID.
	Since  uint64
}

// Source returns the Source of the record's will and birth message.
func (r *Record) Source() Source {
	return Source{r.Client(), dating.Hash(r.Will.Topic + "\x00" + string(r.Will.Text)), r.Since}
}

// follows reports whether s is a later connection of the same device.
func (s Source) follows(other Source) bool {
	return s.Since > other.Since && (s.Client == other.Client || s.Will == other.Will)
}

// MarkHeader is the header that carries the Mark of a published will or birth message.
const MarkHeader = "mqtt-will"

// Kind says whether a message with a Mark is a will or a birth message.
type Kind string

// These are the kinds. A birth message is one that a client publishes on the topic of its will, such as "online".
const (
	Birth Kind = "birth"
	Will  Kind = "will"
	Death Kind = "death" // the will of a client that has published a birth message
)

// Mark labels a published will or birth message with its kind and connection. Marks are stored, so their text must never
// change.
type Mark struct {
	Kind Kind
	Source
}

const markFormat = "%s %x %x %x"

func (m Mark) String() string { return fmt.Sprintf(markFormat, m.Kind, m.Client, m.Will, m.Since) }

// MarkIn returns the mark among a message's headers, and whether there is one.
func MarkIn(headers []wire.Header) (Mark, bool) {
	text := values.Header(headers, MarkHeader)
	if text == "" {
		return Mark{}, false
	}
	var m Mark
	_, err := fmt.Sscanf(text, markFormat, &m.Kind, &m.Client, &m.Will, &m.Since)
	return m, err == nil
}

// WillMark returns the Mark for the record's will.
func (r *Record) WillMark() Mark {
	if r.Birth != nil {
		return Mark{Death, r.Source()}
	}
	return Mark{Will, r.Source()}
}

// Outdated reports whether m belongs to a will whose client has since reconnected to a different peer.
// from is the peer that published the will, and sight has the current connections.
func (m Mark) Outdated(from wire.ID, sight roster.Roster) bool {
	newest, _ := sight.Newest(m.Client)
	return m.Kind != Birth && newest.Since > m.Since && newest.Peer != from
}
