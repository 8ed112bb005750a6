package consumer

import "hearsay/peer/api"

func (c *Consumer) warnOfLoss(notice *api.Message) {
	if notice.Missed > 0 {
		c.cfg.Log.Warn("messages were gone before they could be read, and may be of any topic; see the peer's --retain and --retain-bytes", "missed", notice.Missed)
	}
	if notice.Gap {
		c.cfg.Log.Warn("gap: messages may be missing, and their number is unknown; the peer's log says why")
	}
}

// warnOfTransientLoss adds up the transient messages that were lost before m. It logs a warning at
// the first loss, and then each time the total has doubled.
func (c *Consumer) warnOfTransientLoss(m *api.Message) {
	c.transientLost += m.TransientMissed
	if m.TransientMissed > 0 && c.transientLost >= c.transientWarnAt {
		c.transientWarnAt = 2 * c.transientLost
		c.cfg.Log.Warn("transient messages were gone before they could be read, and may be of any topic; events are not affected", "transient_missed", c.transientLost)
	}
}

// giveLosses adds to m the reports of lost messages that keepLosses saved from skipped messages. A
// transient message gets the count of lost transient messages, and any other message gets the other
// counts.
func (c *Consumer) giveLosses(m *api.Message) {
	if m.Transient {
		m.TransientMissed += c.transientMissed
		c.transientMissed = 0
		return
	}
	m.Missed += c.missed
	m.Gap = m.Gap || c.gap
	c.missed = 0
	c.gap = false
}

// keepLosses saves the reports of lost messages (Missed, Gap and TransientMissed) from m, which the
// user will not see. giveLosses adds them to a later message.
func (c *Consumer) keepLosses(m *api.Message) {
	c.transientMissed += m.TransientMissed
	c.missed += m.Missed
	c.gap = c.gap || m.Gap
}
