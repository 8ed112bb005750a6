package outbox

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Kind says how a message is published.
type Kind uint8

// The kinds. A head is sealed when its message is published, since only then is its ID final.
const (
	Plain    Kind = iota // without a head
	Headed               // with a topic, or with an empty head
	Copy                 // of a kept value
	Untraced             // with a topic: a message of the peer itself that no caller has caused
)

// Message is an accepted message in a Batch.
type Message struct {
	from, to int          // its body, within the bodies of its batch
	Parent   wire.Context // the publisher's span, if it has one
	Kind     Kind
	Accepted time.Duration // by the peer's clock, if it has a time to live; otherwise 0

	sampling sampling
	copies   int8 // Post.Copies
	async    bool // Post.Async
}

// Batch is a series of accepted messages. It reuses its memory, so a message costs no allocation.
type Batch struct {
	messages []Message
	bodies   []byte      // of the messages, side by side
	keys     []queuedKey // of the messages that have one, until they are written ahead
}

// queuedKey is the key of a message in a batch.
type queuedKey struct {
	index int // of the message
	key   string
}

// Len is how many messages there are.
func (b *Batch) Len() int { return len(b.messages) }

// makeRoom makes room for a message with a body of a size. It doubles the memory: append takes five times the final size of a
// large batch on the way there, all of it new to the process.
func (b *Batch) makeRoom(size int) {
	if cap(b.bodies)-len(b.bodies) < size {
		b.bodies = slices.Grow(b.bodies, len(b.bodies)+size)
	}
	if cap(b.messages) == len(b.messages) {
		b.messages = slices.Grow(b.messages, len(b.messages)+1)
	}
}

// At returns a message and its body, which are good until the batch changes.
func (b *Batch) At(i int) (*Message, []byte) {
	m := &b.messages[i]
	return m, b.bodies[m.from:m.to]
}

// HasKeys reports whether the batch must be written ahead before any of it is published.
func (b *Batch) HasKeys() bool { return len(b.keys) > 0 }

// Drop removes the first n messages, which have been published.
func (b *Batch) Drop(n int) {
	rest := copy(b.messages, b.messages[n:])
	b.messages = b.messages[:rest]
}

// popKey returns the key of message i, or "". The caller asks for the messages in order.
func (b *Batch) popKey(i int) string {
	if len(b.keys) == 0 || b.keys[0].index != i {
		return ""
	}
	key := b.keys[0].key
	b.keys = b.keys[1:]
	return key
}
