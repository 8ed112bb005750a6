package watch

import "hearsay/lab/internal/fleet"

// Kept values (like MQTT's retained messages) differ from other messages in two ways. First, the logs of earlier releases may hold
// copies of them, and readers never see those copies. The lab's statistics exclude the copies, but the peers' own counters
// include them. Second, a reader may never receive a value that a newer value has replaced.

// valueCopies counts the internal republications of kept values that one peer has sent and received since its last
// start.
type valueCopies struct {
	published int                // how many copies the run has published
	received  int                // how many copies the run has received
	spans     map[runRef]seqSpan // the sequence numbers of the received copies, by publisher
}

// copied records that a peer has published or received a copy of a value.
func (led *ledger) copied(e *fleet.Event) {
	p := led.roster.known(e.Peer)
	if e.Kind == fleet.Copied {
		led.valueCopies++
	}
	if p == nil || e.Run != 0 && e.Run != p.Run {
		return
	}
	got := led.receiptsOf(p)
	got.logged++
	c := &got.valueCopies
	if e.Kind == fleet.Copied {
		c.published++
		return
	}
	c.received++
	if c.spans == nil || len(c.spans) > maxOrigins {
		c.spans = map[runRef]seqSpan{}
	}
	from := led.roster.runOf(e.Message.Origin)
	c.spans[from] = c.spans[from].with(e.Message.Seq)
}

// addCopies adds a peer's internal republications of kept values to b, because the peer's own counters include them. It
// also merges their sequence numbers into the ranges in spans.
func (led *ledger) addCopies(b *Balance, p *place, spans map[stream]seqSpan) {
	c := &led.receiptsOf(p).valueCopies
	b.Published += c.published
	b.Delivered += c.received
	b.Excused += max(0, led.valueCopies-c.published-c.received)
	for from, more := range c.spans {
		s := stream{from, p.Number}
		if span := spans[s]; span.count > 0 {
			more = seqSpan{min(span.first, more.first), max(span.last, more.last), span.count + more.count}
		}
		spans[s] = more
	}
}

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
