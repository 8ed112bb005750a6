package incoming

import (
	"hash/crc32"
	"time"
)

const (
	// recent is the size of the hash table in which a Circle remembers sent messages.
	// On a collision, the new message overwrites the older one.
	recent = 1024
	// A loop is detected when a bridge sends back minReturns of our own messages within returnsWithin.
	// Two brokers may publish identical messages by chance, but hardly that often.
	// A single looping message reaches the limit even if each round trip takes 200 ms.
	minReturns    = 50
	returnsWithin = 10 * time.Second
)

// Circle detects a forwarding loop: a bridge that sends back messages that the mesh received over another bridge. The zero
// value is ready to use.
type Circle struct {
	sent    map[uint32]relayed // The key of sent is the message's checksum modulo recent.
	since   time.Time
	returns int // returns counts the messages that the bridge has sent back since that time.
}

type relayed struct {
	print uint32
	from  string
}

func printOf(topic string, payload Sum) uint32 {
	return crc32.Update(uint32(payload), crc32.IEEETable, []byte(topic))
}

// Sent records a message that was sent to the bridge. from is the client that published it.
func (c *Circle) Sent(topic string, payload Sum, from string) {
	if c.sent == nil {
		c.sent = map[uint32]relayed{}
	}
	p := printOf(topic, payload)
	c.sent[p%recent] = relayed{p, from}
}

// Received records a message from the bridge. If that reveals a loop, it returns the other client in the loop, at most once
// per returnsWithin. Otherwise it returns "".
func (c *Circle) Received(now time.Time, topic string, payload Sum) (other string) {
	if len(c.sent) == 0 {
		return ""
	}
	p := printOf(topic, payload)
	r, ok := c.sent[p%recent]
	if !ok || r.print != p {
		return ""
	}
	delete(c.sent, p%recent)
	if now.Sub(c.since) > returnsWithin {
		c.since = now
		c.returns = 0
	}
	c.returns++
	if c.returns != minReturns {
		return ""
	}
	return r.from
}
