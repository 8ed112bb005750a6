package scenario

import "time"

// A reader's contract for kept values differs from that for other messages. It need not get a value that has lost against one
// that it got. A value may come from the table, out of its publisher's order, and again after the reader has resumed.

// surelyLater is by how much the times of two values must differ for the clocks to decide between them: a peer reads its clock a
// moment before it tells the lab.
const surelyLater = time.Second

// readValue takes a kept message that the reader has got, and reports whether that is new to its present subscription.
func (c *contract) readValue(m *tracked) bool {
	c.values[m.topic] = m
	return c.got[m] != c.subscription
}

// superseded reports whether the reader has ended on a value that may have won against m.
func (c *contract) superseded(m *tracked) bool {
	last := c.values[m.topic]
	return m.kept && last != nil && !m.replaces(last)
}

// replaces reports whether m is known to win against another value of its topic: its publisher had that, or it is much later.
func (m *tracked) replaces(other *tracked) bool {
	had := other.holders[m.by]
	if had > 0 && had < m.holders[m.by] {
		return true
	}
	return !other.sentAt.IsZero() && m.sentAt.Sub(other.sentAt) > surelyLater
}
