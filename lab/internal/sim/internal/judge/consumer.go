package judge

import (
	"fmt"
	"slices"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// Consumer is the judge's record of a program that acknowledges messages explicitly, like a persistent MQTT session.
type Consumer struct {
	host        *Host
	confirmed   map[wire.Origin]uint64 // The last acknowledged sequence number of each publisher.
	unconfirmed []outbox.ID            // The messages received but not acknowledged before the last reconnect.
}

// NewConsumer records a consumer that starts at the host.
func (h *Host) NewConsumer() *Consumer {
	return &Consumer{host: h, confirmed: map[wire.Origin]uint64{}}
}

// NoteReceived checks the messages that the consumer has got since it connected. The argument atEnd says whether its
// subscription has no more. The consumer acknowledges the first confirmed of the messages, and then reconnects.
func (c *Consumer) NoteReceived(got []journal.Message, atEnd bool, confirmed int) {
	c.judge(got, atEnd)
	for _, m := range got[:confirmed] {
		c.confirmed[m.Origin] = m.Seq
	}
	for _, m := range got[confirmed:] {
		c.unconfirmed = append(c.unconfirmed, outbox.ID{Origin: m.Origin, Seq: m.Seq})
	}
}

// NoteRefusal records that the peer has refused the consumer's position, which is a violation.
func (c *Consumer) NoteRefusal(err error) {
	h := c.host
	h.w.violateAt(h, nil, 0, "position", fmt.Sprintf("a consumer at %s cannot resume: %v", h.Name, err))
}

func (c *Consumer) judge(got []journal.Message, atEnd bool) {
	h := c.host
	armed := len(c.unconfirmed) > 0 && h.w.armed.Note("redelivery", atEnd)
	for _, m := range got {
		if m.Seq <= c.confirmed[m.Origin] {
			h.w.violateAt(h, nil, 0, "twice", fmt.Sprintf("a consumer at %s gets number %d of %s, which it has confirmed", h.Name, m.Seq, m.Name))
		}
		c.unconfirmed = slices.DeleteFunc(c.unconfirmed, func(id outbox.ID) bool { return id.Origin == m.Origin && id.Seq == m.Seq })
	}
	if armed && len(c.unconfirmed) > 0 {
		id := c.unconfirmed[0]
		h.w.violateAt(h, nil, 0, "redelivery", fmt.Sprintf("a consumer at %s has not confirmed number %d of %s, and does not get it again", h.Name, id.Seq, h.w.NameOf(id.Origin.ID())))
	}
}
