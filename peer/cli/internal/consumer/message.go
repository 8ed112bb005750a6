package consumer

import (
	"cmp"
	"context"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/api"
	"hearsay/peer/internal/format/parts"
)

// take handles or skips one message, and then advances the position past it. With --exec it also
// commits the position.
func (c *Consumer) take(ctx context.Context, m *api.Message) error {
	c.warnOfTransientLoss(m)
	c.giveLosses(m)
	c.audit.observe(m)
	result, err := c.handle(ctx, m)
	if err != nil {
		return err
	}
	c.movePast(m)
	c.count()
	if result != handled {
		c.keepLosses(m)
	}
	if result != skipped {
		c.unsaved = c.unsaved || !m.Transient
		c.values.add(m)
		if c.left > 0 && result != dropped {
			c.left--
		}
	}
	if c.cfg.Pipe != nil && result == handled && !m.Transient {
		c.cfg.Pipe.Mark(c.lines.Len(), c.Position())
	}
	if c.handler == nil {
		return nil
	}
	if result != skipped {
		if err := c.commit(ctx); err != nil {
			return err
		}
	}
	if result != givenUp && result != declined {
		return c.handler.attempts.forget(m.ID)
	}
	if result == givenUp {
		// Report the discarded message after the commit, because the peer treats a commit as a
		// recovery from the failure.
		c.reporter.fail(lag.GivenUp + c.failure)
	}
	return cmp.Or(c.handler.attempts.forget(m.ID), c.handler.afterGivingUp(m))
}

// count counts a message that was handled or skipped, if it came from the feed.
func (c *Consumer) count() {
	if c.early.left > 0 {
		c.early.left--
		return
	}
	c.taken++
	c.reporter.took()
}

// fail reports to the peer why an attempt failed.
func (c *Consumer) fail(m *api.Message, failure string) {
	c.hintAtSkip(m)
	c.failure = failure
	c.reporter.fail(failure)
}

// handle formats a message or runs the command for it, unless it is not wanted.
func (c *Consumer) handle(ctx context.Context, m *api.Message) (outcome, error) {
	if c.values.has(m) {
		c.values.learn(m)
		return skipped, nil
	}
	// For a member of a consumer group, the peer does not filter out transient messages.
	if m.Transient && c.cfg.NoTransient {
		return skipped, nil
	}
	if c.early.isRepeat(m) {
		return skipped, nil
	}
	if c.isSkippedByID(m) {
		return dropped, nil
	}
	mayBeCurrent := m.Kept && c.values.current
	if isBefore(m, c.cutoff) && !mayBeCurrent {
		c.noteBacklog()
		return skipped, nil
	}
	c.logBacklog()
	if c.handler != nil {
		if m.Topic != "" && m.Topic == c.cfg.Command.DeadLetter {
			return skipped, nil
		}
		if err := c.commit(ctx); err != nil {
			return skipped, err
		}
		if err := c.values.begin(m); err != nil {
			return skipped, err
		}
		return c.handler.handle(ctx, m)
	}
	// Skip the check for a value from the initial snapshot (m.Current). The snapshot is fresh, and
	// printing it is fast.
	if c.cfg.Latest && !m.Current {
		if replaced, err := c.ahead.isReplaced(ctx, c.conn, m); replaced || err != nil {
			return skipped, err
		}
	}
	if c.expiry.passed(m) {
		c.expiry.count(m, c.cfg.Log)
		return skipped, nil
	}
	c.warnOfParts(m)
	c.cfg.Format(&c.lines, m)
	return handled, nil
}

// warnOfParts warns if m is only a placeholder for a large MQTT payload.
func (c *Consumer) warnOfParts(m *api.Message) {
	if parts.ManifestIn(m.AllHeaders()).Count > 0 {
		c.cfg.Log.Warn("the message has a line that names the size in place of its large MQTT payload; read that with --exec, with an MQTT client, or with `get --raw` if it is a kept value",
			"topic", m.Topic, "id", m.ID)
	}
}
