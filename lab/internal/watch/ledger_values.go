package watch

import "hearsay/lab/internal/fleet"

// Kept values (like MQTT's retained messages) differ from other messages: a reader may never receive a value that a newer
// value has replaced.

// noteValue records that a peer has a kept value. It ignores other messages.
func (led *ledger) noteValue(p *place, msg *message) {
	if !msg.kept {
		return
	}
	led.tables.watchWrite(p, msg)
	if led.env.cfg.Own && p.Run == 1 {
		// The lab sees every delivery at a peer that it started and that has not restarted, so a newer value excuses no
		// missing one.
		return
	}
	for _, other := range led.messages.openMessages() {
		if other.kept && other.topic == msg.topic {
			led.messages.touch(other, other.changedAt)
		}
	}
}

// mayArriveOutOfOrder reports whether a reader may receive a message out of its publisher's order. That is allowed for
// a kept value that may come from the peer's table of current values instead of its log.
func (led *ledger) mayArriveOutOfOrder(told *fleet.Message) bool {
	return told.Current || told.Kept && !led.env.cfg.Own
}
