package journal

import (
	"time"

	"hearsay/peer/wire"
)

// Message is a message that is delivered here: once, and in its origin's order.
type Message struct {
	Origin    wire.Origin
	Seq       uint64
	Name      string // the publisher's
	Hops      int    // links travelled: 1 at the publisher's neighbors, 0 for our own
	Published time.Time
	Context   wire.Context // the publisher's; zero if the message is not traced
	Text      []byte       // the payload, in the log's memory: read only
	Missed    uint64       // how many messages the reader did not get before this one, since they are no longer kept
	Gap       bool         // messages before this one may be missing, and their number is unknown
	Late      bool         // it was held back while its publisher was off or alone, and Published may rest on a wall clock

	TransientMissed uint64 // like Missed, for a transient message and those of its kind

	Transient bool // it is kept for half a minute and on no disk, and moves no position
	Kept      bool // it sets its topic's value, or deletes that if Text is empty
	Current   bool // it is a value from the table, and not the next message of its publisher
	Copy      bool // it repeats a value, to keep that in the log; only a raw reader gets such a message
	early     bool // older messages are still to come for its reader
	expired   bool // it is the deletion that a value became when its time to live ended

	Topic   string        // empty for a plain message
	Headers []wire.Header // read only

	TTL time.Duration // the age at which it expires; 0 if it does not

	key        string        // see Key
	version    uint64        // of a kept message
	ahead      time.Duration // by how much Published is ahead of the message's date in the log
	checkpoint *Checkpoint   // for Position.Advance; usually nil
	carrier    *carrier      // likewise
}

// ID names the message: no other has the same.
func (m *Message) ID() string { return wire.MessageID(m.Origin, m.Seq) }

// Key is the idempotency key that the sender gave a message with a topic, or empty. A message that was retried at another peer
// comes twice, with two IDs and one key.
func (m *Message) Key() string { return m.key }

// TraceID is the message's trace in hex, whether or not it is recorded.
func (m *Message) TraceID() string {
	if !m.Context.Valid() {
		return wire.MessageContext(m.Origin, m.Seq, wire.Context{}).Trace.String()
	}
	return m.Context.Trace.String()
}

// carrier is the message of the log that brought a value, where that is a copy.
type carrier struct {
	origin    wire.Origin
	seq       uint64
	published time.Time
}

// logged is the message by which a position moves behind m. Its seq is 0 if m is from the table.
func (m *Message) logged() carrier {
	switch {
	case m.Current, m.Transient:
		return carrier{}
	case m.carrier != nil:
		return *m.carrier
	}
	return carrier{m.Origin, m.Seq, m.Published.Add(-m.ahead)}
}
