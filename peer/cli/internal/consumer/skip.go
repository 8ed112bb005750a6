package consumer

import (
	"slices"
	"strings"

	"hearsay/peer/api"
)

// isSkippedByID reports whether --skip names a message, and logs that.
func (c *Consumer) isSkippedByID(m *api.Message) bool {
	if !slices.Contains(c.cfg.Skip, m.ID) {
		return false
	}
	c.skips.pending = slices.DeleteFunc(c.skips.pending, func(id string) bool { return id == m.ID })
	c.cfg.Log.Warn("the message is skipped, as --skip says", "id", m.ID, "topic", m.Topic)
	return true
}

// skips is what has become of the IDs of --skip.
type skips struct {
	pending []string // those whose messages have not come
	hinted  string   // the ID of the last failing message for which the log has listed them
}

// logPendingSkips logs a line if any message of --skip has not come.
func (c *Consumer) logPendingSkips(text string) {
	if len(c.skips.pending) > 0 {
		c.cfg.Log.Info(text, "skip", strings.Join(c.skips.pending, ","))
	}
}

// hintAtSkip warns once for each message that fails while a skip is pending, since the operator may have meant that one.
func (c *Consumer) hintAtSkip(m *api.Message) {
	if len(c.skips.pending) == 0 || c.skips.hinted == m.ID {
		return
	}
	c.skips.hinted = m.ID
	c.cfg.Log.Warn("the message that fails is not the one that --skip names; to skip it, give its ID",
		"id", m.ID, "topic", m.Topic, "skip", strings.Join(c.skips.pending, ","))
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
