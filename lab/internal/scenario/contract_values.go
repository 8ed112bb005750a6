package scenario

import "time"

// A reader's contract for kept values differs from its contract for other messages. The reader need not receive a value that
// is superseded by one that it received. A value may come from the value table, out of its publisher's order, and may be
// redelivered after the reader resumes.

// surelyLater is the minimum time between two values for the lab to be sure which has the later timestamp. The margin is
// needed because a peer reads its clock shortly before it reports to the lab.
const surelyLater = time.Second

// readValue records a kept message that the reader received, and reports whether it is new to the current subscription.
func (c *contract) readValue(m *tracked) bool {
	c.values[m.topic] = m
	return c.got[m] != c.subscription
}

// superseded reports whether the reader's last value for m's topic may have superseded m.
func (c *contract) superseded(m *tracked) bool {
	last := c.values[m.topic]
	return m.kept && last != nil && !m.replaces(last)
}

// replaces reports whether m certainly supersedes another value of its topic. That is so if m's publisher already had the
// other value, or if m is much later.
func (m *tracked) replaces(other *tracked) bool {
	had := other.holders[m.by]
	if had > 0 && had < m.holders[m.by] {
		return true
	}
	return !other.sentAt.IsZero() && m.sentAt.Sub(other.sentAt) > surelyLater
}
