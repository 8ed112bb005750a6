// Package wills decides what becomes of the wills of connections that are out of sight. It is pure.
//
// The peer that holds a connection keeps its will in a [Record], and publishes it. Silence is only a guess, so any other peer
// merely shows the will to its own readers, and retracts it when the client is in sight again. The [Board] says which wills are
// due at a peer, and a [Viewer] what one reader has been shown.
//
// A birth is a client's last message on the topic of its will.
package wills

import (
	"fmt"
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/mqtt/internal/dating"
	"hearsay/peer/mqtt/internal/roster"
	"hearsay/peer/wire"
)

// Topics begins the topic of every record: PEER/SLOT follows. Slots are reused, so random client IDs leave no deletions behind.
const Topics = "$hearsay/will/"

// Record is a connection's will, as a kept value has it in JSON. It is stored, so fields may only be added.
type Record struct {
	roster.Connection
	Age     time.Duration `json:"age"` // of the connection, when this was written
	Delay   time.Duration `json:"delay,omitempty"`
	Version uint64        `json:"version,omitempty"` // that a value of the topic would have got when the connection began
	Will    Message       `json:"will"`
	Birth   *Message      `json:"birth,omitempty"`
}

// Message is a will or a birth.
type Message struct {
	Topic     string        `json:"topic"`
	Headers   []wire.Header `json:"headers,omitempty"`
	Text      []byte        `json:"text,omitempty"`
	Keep      bool          `json:"keep,omitempty"`
	Transient bool          `json:"transient,omitempty"`
	TTL       time.Duration `json:"ttl,omitempty"`
}

// Covers reports whether a retained will stands in for its topic's value, which may be nil.
func (r *Record) Covers(v *values.Value) bool {
	if v == nil {
		return true
	}
	if w, ok := dating.WriterOf(v); ok && w.Client == r.Client() {
		return w.Since < r.Since || w.Since == r.Since && w.Count != dating.Last
	}
	return v.Version < r.Version || v.Origin.ID() == r.Peer
}

// VersionIn is the version at which a retained will is published. It beats the value in the table, and loses to a later one that is
// still on its way.
func (r *Record) VersionIn(table *values.Table) uint64 {
	return max(dating.Following(table, table.Get(r.Will.Topic)), r.Version)
}

// Source is the connection that a will or a birth is of.
type Source struct {
	Client uint64 // the hash of its name
	Will   uint64 // that of its will's topic and payload, by which a device is known under a new client ID
	Since  uint64
}

// Source is that of the record's will and birth.
func (r *Record) Source() Source {
	return Source{r.Client(), dating.Hash(r.Will.Topic + "\x00" + string(r.Will.Text)), r.Since}
}

// follows reports whether s is a later connection of the same device.
func (s Source) follows(other Source) bool {
	return s.Since > other.Since && (s.Client == other.Client || s.Will == other.Will)
}

// MarkHeader is the key under which a published will or birth has its Mark.
const MarkHeader = "mqtt-will"

// Kind says what a marked message is.
type Kind string

// The kinds.
const (
	Birth Kind = "birth"
	Will  Kind = "will"
	Death Kind = "death" // a will that follows a birth
)

// Mark is stored with messages, so its text must never change.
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

// WillMark is that of the record's will.
func (r *Record) WillMark() Mark {
	if r.Birth != nil {
		return Mark{Death, r.Source()}
	}
	return Mark{Will, r.Source()}
}

// Outdated reports whether m is that of a will from one peer, whose client is connected to another by now.
func (m Mark) Outdated(from wire.ID, sight roster.Roster) bool {
	newest, _ := sight.Newest(m.Client)
	return m.Kind != Birth && newest.Since > m.Since && newest.Peer != from
}
