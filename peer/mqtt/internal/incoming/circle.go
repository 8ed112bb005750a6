package incoming

import (
	"hash/crc32"
	"time"
)

const (
	// recent is how many messages a Circle remembers. A further one takes the place of another.
	recent = 1024
	// A bridge is in a circle if it returns minReturns messages within returnsWithin. Two brokers may publish the same by chance,
	// but hardly so often, and one message makes that many rounds on a line with a round trip of 200 ms.
	minReturns    = 50
	returnsWithin = 10 * time.Second
)

// Circle finds a bridge that returns what the mesh has got over another one. Its zero value is ready.
type Circle struct {
	sent    map[uint32]relayed // by the message's print, modulo recent
	since   time.Time
	returns int // since then
}

type relayed struct {
	print uint32
	from  string
}

func printOf(topic string, payload []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE([]byte(topic)), crc32.IEEETable, payload)
}

// Sent notes a message to the bridge, which another client has published.
func (c *Circle) Sent(topic string, payload []byte, from string) {
	if c.sent == nil {
		c.sent = map[uint32]relayed{}
	}
	p := printOf(topic, payload)
	c.sent[p%recent] = relayed{p, from}
}

// Received notes a message of the bridge. If that shows a circle, it returns the other client, once in returnsWithin.
func (c *Circle) Received(now time.Time, topic string, payload []byte) (other string) {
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
