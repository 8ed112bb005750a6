package sim

import (
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/internal/judge"
)

// consumer simulates a client like a persistent MQTT session: it reads the messages that Host.Order sends, and
// acknowledges them explicitly.
type consumer struct {
	host    *Host
	options readers.Options
	sub     *Subscription
	judge   *judge.Consumer
}

// Consume runs a program that reads the messages which Order sends. The program repeats one step the given number of
// times: it acknowledges half of the received messages, and reconnects from its position. The other half must then be
// redelivered, and no acknowledged message may be. The program ends when the peer ends or reports a loss.
func (h *Host) Consume(times int, every time.Duration) {
	if !h.running() || h.stopping {
		return
	}
	filter, _ := wire.ParseFilter(orderTopic) // The topic is a valid filter.
	c := &consumer{host: h, options: readers.Options{Feed: true, Filters: []wire.Filter{filter}}, judge: h.judge.NewConsumer()}
	c.sub = h.subscribe(c.options)
	var next func()
	next = func() {
		if times--; times < 0 || !h.running() || !c.reconnect() {
			c.sub.Close()
			return
		}
		h.after(every, next)
	}
	h.after(every, next)
}

// reconnect acknowledges half of the received messages and subscribes again. It reports whether the consumer continues.
func (c *consumer) reconnect() bool {
	h := c.host
	c.sub.fill()
	got := c.sub.Take()
	if c.sub.Missed()+c.sub.Gaps() > 0 {
		return false
	}
	half := len(got) / 2
	c.judge.NoteReceived(got, c.sub.reader.AtEnd(), half)
	for i := range half {
		c.sub.reader.Confirm(&got[i])
	}
	position := c.sub.Position()
	c.sub.Close()
	sub, err := h.resume(position, c.options)
	if err != nil {
		c.judge.NoteRefusal(err)
		return false
	}
	c.sub = sub
	return true
}
