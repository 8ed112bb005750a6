package outbox

import (
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/wire"
)

const (
	// maxWaiting and maxWaitingBytes bound what waits for the event loop. At the limit the queue is full, so a program that
	// publishes faster than other peers can take is held back.
	maxWaiting      = 4096
	maxWaitingBytes = 1 << 20
	// waitingShare of the log is the most that waits, too. It is published in one turn, and no link gets any of it before.
	waitingShare = 16
)

// ID is the identity that a message gets when it is accepted.
type ID struct {
	Origin wire.Origin
	Seq    uint64
}

// Queue is where accepted messages wait for the event loop, which takes all at once. They are numbered as they come, so that
// no publisher waits for the loop to learn a number.
type Queue struct {
	// Taken has the messages that the loop has taken and not yet published. Only the loop changes it, so the loop may use it
	// while other goroutines add messages.
	Taken Batch

	waiting  Batch
	bytes    int // what the waiting messages will take in the log
	maxBytes int // at so many the queue is full

	next      ID          // of the next message
	sealer    wire.Sealer // for the origin of next
	accepted  uint64      // the count of the last message
	lastValue uint64      // the count of the last message that sets a value

	epochs  []epoch     // the oldest first
	adopted map[ID]bool // messages of earlier runs that were saved again; no more than keys were restored
}

// NewQueue returns a queue for a log of so many bytes. Call Renumber before the first message.
func NewQueue(retainBytes int) Queue {
	return Queue{maxBytes: min(maxWaitingBytes, retainBytes/waitingShare)}
}

// Renumber says which ID the next message that is published will get. Those in the queue come first.
func (q *Queue) Renumber(next ID) {
	q.next = ID{next.Origin, next.Seq + uint64(q.Len())}
	q.sealer = wire.NewSealer(next.Origin)
	q.beginEpoch()
}

// Accepted is the count of the last message.
func (q *Queue) Accepted() uint64 { return q.accepted }

// LastValue is the count of the last message that sets or deletes a value. Copies of values do not count.
func (q *Queue) LastValue() uint64 { return q.lastValue }

// Len is how many messages are accepted and not yet published.
func (q *Queue) Len() int { return q.waiting.Len() + q.Taken.Len() }

// Waiting is how many messages the loop has not taken.
func (q *Queue) Waiting() int { return q.waiting.Len() }

// Full reports whether publishers must wait until the loop has taken the messages.
func (q *Queue) Full() bool { return q.waiting.Len() >= maxWaiting || q.bytes >= q.maxBytes }

// LooksSealed reports whether readers would take the start of text for a head, if it were the next message.
func (q *Queue) LooksSealed(text []byte) bool { return q.sealer.HeadLen(text, q.next.Seq) > 0 }

// Add accepts a copy of a message. A plain one has no head. A message with a key will be written ahead.
func (q *Queue) Add(head *wire.Head, text []byte, parent wire.Context, key string) ID {
	id := q.next
	b := &q.waiting
	b.makeRoom(len(text))
	m := Message{from: len(b.bodies), Parent: parent}
	if head != nil {
		m.Kind = Headed
		b.bodies = wire.AppendHead(b.bodies, head)
		if head.Version > 0 {
			q.lastValue = q.accepted + 1
		}
	}
	if key != "" {
		b.keys = append(b.keys, queuedKey{b.Len(), key})
	}
	b.bodies = append(b.bodies, text...)
	q.push(m)
	return id
}

// Date notes when the last message was accepted.
func (q *Queue) Date(accepted time.Duration) { q.last().Accepted = accepted }

// Untrace has the last message, which has a topic, published without a trace.
func (q *Queue) Untrace() { q.last().Kind = Untraced }

// last is the message that was added last. The loop must not have taken it.
func (q *Queue) last() *Message { return &q.waiting.messages[q.waiting.Len()-1] }

// AddCopy accepts the copy of a value that appendCopy appends, and reports whether there was one, and room for it. Copies may
// overfill the queue by half: a program that keeps it full must not starve them.
func (q *Queue) AddCopy(appendCopy func([]byte) ([]byte, bool)) (added bool) {
	if q.bytes >= q.maxBytes+q.maxBytes/2 {
		return false
	}
	m := Message{from: len(q.waiting.bodies), Kind: Copy}
	q.waiting.bodies, added = appendCopy(q.waiting.bodies)
	if added {
		q.push(m)
	}
	return added
}

// push numbers the message whose body was appended last.
func (q *Queue) push(m Message) {
	q.next.Seq++
	q.accepted++
	m.to = len(q.waiting.bodies)
	q.waiting.messages = append(q.waiting.messages, m)
	q.bytes += m.to - m.from + segment.Overhead
}

// Take moves the waiting messages to Taken, if that is empty. It reports whether it has moved any.
func (q *Queue) Take() bool {
	if q.Taken.Len() > 0 || q.waiting.Len() == 0 {
		return false
	}
	empty := Batch{messages: q.Taken.messages[:0], bodies: q.Taken.bodies[:0]}
	q.Taken = q.waiting
	q.waiting = empty
	q.bytes = 0
	return true
}
