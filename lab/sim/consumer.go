package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// consumer simulates a client like a persistent MQTT session: it reads the messages that Host.Order sends, and
// acknowledges them explicitly. It checks its own deliveries.
type consumer struct {
	host        *Host
	options     readers.Options
	sub         *Subscription
	confirmed   map[wire.Origin]uint64 // The last acknowledged sequence number of each publisher.
	unconfirmed []outbox.ID            // The messages received but not acknowledged before the last reconnect.
}

// Consume runs a program that reads the messages which Order sends. The program repeats one step the given number of
// times: it acknowledges half of the received messages, and reconnects from its position. The other half must then be
// redelivered, and no acknowledged message may be. The program ends when the peer ends or reports a loss.
func (h *Host) Consume(times int, every time.Duration) {
	if !h.running() || h.stopping {
		return
	}
	filter, _ := wire.ParseFilter(orderTopic) // The topic is a valid filter.
	c := &consumer{host: h, options: readers.Options{Feed: true, Filters: []wire.Filter{filter}}, confirmed: map[wire.Origin]uint64{}}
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
	c.judge(got)
	for i := range got {
		if m := &got[i]; i < len(got)/2 {
			c.sub.reader.Confirm(m)
			c.confirmed[m.Origin] = m.Seq
		} else {
			c.unconfirmed = append(c.unconfirmed, outbox.ID{Origin: m.Origin, Seq: m.Seq})
		}
	}
	position := c.sub.Position()
	c.sub.Close()
	sub, err := h.resume(position, c.options)
	if err != nil {
		h.w.judge.violateAt(h, nil, 0, "position", fmt.Sprintf("a consumer at %s cannot resume: %v", h.Name, err))
		return false
	}
	c.sub = sub
	return true
}

func (c *consumer) judge(got []journal.Message) {
	h := c.host
	armed := len(c.unconfirmed) > 0 && h.w.Armed.Note("redelivery", c.sub.reader.AtEnd())
	for _, m := range got {
		if m.Seq <= c.confirmed[m.Origin] {
			h.w.judge.violateAt(h, nil, 0, "twice", fmt.Sprintf("a consumer at %s gets number %d of %s, which it has confirmed", h.Name, m.Seq, m.Name))
		}
		c.unconfirmed = slices.DeleteFunc(c.unconfirmed, func(id outbox.ID) bool { return id.Origin == m.Origin && id.Seq == m.Seq })
	}
	if armed && len(c.unconfirmed) > 0 {
		id := c.unconfirmed[0]
		h.w.judge.violateAt(h, nil, 0, "redelivery", fmt.Sprintf("a consumer at %s has not confirmed number %d of %s, and does not get it again", h.Name, id.Seq, h.w.nameOf(id.Origin.ID())))
	}
}
