package consumer

import (
	"slices"

	"hearsay/peer/api"
)

// isSkippedByID reports whether --skip names a message, and logs that.
func (c *Consumer) isSkippedByID(m *api.Message) bool {
	if !slices.Contains(c.cfg.Skip, m.ID) {
		return false
	}
	c.cfg.Log.Warn("the message is skipped, as --skip says", "id", m.ID, "topic", m.Topic)
	return true
}

// backlog counts the consumer group's messages that are skipped because of --since.
type backlog struct {
	skipped int
	logged  int // the count in the last line of the log
}

// noteBacklog counts a message that a member skipped as too old. It logs the first one, and then each time the count grows
// tenfold.
func (c *Consumer) noteBacklog() {
	if c.member == nil {
		return
	}
	c.backlog.skipped++
	if c.backlog.skipped >= 10*c.backlog.logged {
		c.logBacklog()
	}
}

// logBacklog logs the count if it has grown.
func (c *Consumer) logBacklog() {
	if c.backlog.skipped > c.backlog.logged {
		c.backlog.logged = c.backlog.skipped
		c.cfg.Log.Warn("messages from before --since are skipped, and no member of the group gets them", "so_far", c.backlog.skipped)
	}
}
