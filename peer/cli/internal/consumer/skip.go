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

// skips tracks the message IDs that were given with --skip.
type skips struct {
	pending []string // the IDs whose messages have not arrived yet
	hinted  string   // the ID of the last failing message that hintAtSkip has warned about
}

// logPendingSkips logs text with the IDs in --skip whose messages have not arrived, if there are
// any.
func (c *Consumer) logPendingSkips(text string) {
	if len(c.skips.pending) > 0 {
		c.cfg.Log.Info(text, "skip", strings.Join(c.skips.pending, ","))
	}
}

// hintAtSkip warns if m fails while an ID in --skip has not matched any message yet. The operator
// may have meant to skip m, and given the wrong ID. It warns once for each message.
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
	logged  int // the value of skipped when it was last logged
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

// logBacklog logs how many messages were skipped because of --since, if that number has grown since
// it was last logged.
func (c *Consumer) logBacklog() {
	if c.backlog.skipped > c.backlog.logged {
		c.backlog.logged = c.backlog.skipped
		c.cfg.Log.Warn("messages from before --since are skipped, and no member of the group gets them", "so_far", c.backlog.skipped)
	}
}
