package gate

import (
	"math"
	"sync"
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/transport"
)

// Clock makes the time that a message spends in one bridge connection count toward its time to
// live. The ends exchange readings in CONNECT and CONNACK, then in notices until a round trip has
// been quick (see bridging.Clock), and with some pings.
//
// A connection to another broker, or to a peer of 0.12.0 or earlier, has a nil Clock, whose methods
// do nothing. Any goroutine may call the methods.
type Clock struct {
	now   func() time.Time
	began time.Time

	mu    sync.Mutex
	state bridging.Clock
}

// NewClock returns the clock of a new connection. now reads the node's clock.
func NewClock(now func() time.Time) *Clock { return &Clock{now: now, began: now()} }

// AcceptClock returns the clock for a CONNECT that has just arrived, or nil if that has no reading.
func (s *Gate) AcceptClock(connect *packet.Packet) *Clock {
	if convert.UserText(connect.Properties, convert.ClockProperty) == "" {
		return nil
	}
	if c := NewClock(s.Core.Now); c.Take(connect) {
		return c
	}
	return nil
}

func (c *Clock) elapsed() time.Duration { return c.now().Sub(c.began) }

// AppendReading appends a reading to the properties of a packet that is about to be sent.
func (c *Clock) AppendReading(list packet.Properties) packet.Properties {
	if c == nil {
		return list
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return append(list, convert.UserProperty(convert.ClockProperty, c.state.Reading(c.elapsed())))
}

// AddNotice buffers a notice with a reading. The caller must flush out.
func (c *Clock) AddNotice(out *transport.Output) {
	if c != nil {
		notice := packet.Packet{Type: packet.Publish, Topic: convert.NoticeTopic, Properties: c.AppendReading(nil)}
		out.Add(&notice, packet.V5, math.MaxUint32)
	}
}

// OnPing buffers a notice with a reading, if the present ping is to carry one. The caller must flush out.
func (c *Clock) OnPing(out *transport.Output) {
	if c != nil && c.ping() {
		c.AddNotice(out)
	}
}

func (c *Clock) ping() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Ping(c.elapsed())
}

// Take handles the reading in a packet that has just arrived, and reports whether there is one.
func (c *Clock) Take(p *packet.Packet) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Take(c.elapsed(), convert.UserText(p.Properties, convert.ClockProperty))
}

// onNotice handles the reading in a notice, if there is one, and answers it if that is due.
func (c *Clock) onNotice(p *packet.Packet, out *transport.Output) {
	if c.Take(p) && c.answerDue() {
		c.AddNotice(out)
		out.FlushAside() // The caller reads from the connection, so it must not wait for the socket.
	}
}

func (c *Clock) answerDue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.AnswerDue()
}

// expiry returns the property for a message that expires after the time left.
func (c *Clock) expiry(left time.Duration) packet.Property {
	c.mu.Lock()
	defer c.mu.Unlock()
	return convert.UserProperty(convert.ExpiresProperty, c.state.Expiry(c.elapsed(), left))
}

// timeLeft returns the time until the expiry that the other end has stated, if that is known.
func (c *Clock) timeLeft(expiry string) (left time.Duration, known bool) {
	if c == nil || expiry == "" {
		return 0, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.TimeLeft(c.elapsed(), expiry)
}
