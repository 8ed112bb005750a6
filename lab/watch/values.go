package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/peer/wire"
)

// Kept values differ from other messages in two ways. Peers publish copies of them, which readers never see: those are in no
// figure, but the peers' own counters have them. And a reader may not get a value that has lost against another.

// concurrentWithin is how near in time two values may be set for the lab not to know which has won.
const concurrentWithin = 100 * time.Millisecond

// valueCopies counts the copies of values at one run of a peer.
type valueCopies struct {
	published, received int
	spans               map[runRef]seqSpan // of the received ones, by publisher
}

// copied takes a copy of a value that a peer has published or received.
func (m *Model) copied(e *fleet.Event) {
	p := m.known(e.Peer)
	if e.Kind == fleet.Copied {
		m.valueCopies++
	}
	if p == nil || e.Run != 0 && e.Run != p.Run {
		return
	}
	p.holds++
	c := &p.valueCopies
	if e.Kind == fleet.Copied {
		c.published++
		return
	}
	c.received++
	if c.spans == nil || len(c.spans) > maxOrigins {
		c.spans = map[runRef]seqSpan{}
	}
	from := m.runs[e.Message.Origin]
	c.spans[from] = c.spans[from].with(e.Message.Seq)
}

// addCopies adds a peer's copies of values to its balance, and their numbers to those of the messages that it has delivered.
func (m *Model) addCopies(b *Balance, p *place, spans map[stream]seqSpan) {
	c := &p.valueCopies
	b.Published += c.published
	b.Delivered += c.received
	b.Excused += max(0, m.valueCopies-c.published-c.received)
	for from, more := range c.spans {
		s := stream{from, p.Number}
		if span := spans[s]; span.count > 0 {
			more = seqSpan{min(span.first, more.first), max(span.last, more.last), span.count + more.count}
		}
		spans[s] = more
	}
}

// noteValue notes that a peer has a message, if that is a value.
func (m *Model) noteValue(p *place, msg *message) {
	if !msg.kept {
		return
	}
	m.watchWrite(p, msg)
	if p.values == nil || len(p.values) > m.cfg.Messages {
		p.values = map[string]time.Time{}
	}
	p.values[msg.topic] = later(p.values[msg.topic], msg.said)
	if m.cfg.Own && p.Run == 1 {
		return // it is owed the losers too
	}
	for _, other := range m.messages.open {
		if other.kept && other.topic == msg.topic {
			m.messages.touch(other, other.changed)
		}
	}
}

// superseded reports whether a peer has a value that may have won against this one. The lab cannot count on word of the loser
// where it reads as any reader does: from a peer that it has not started, and of what is older than a peer's run.
func (m *Model) superseded(msg *message, p *place, r *run) bool {
	if !msg.kept || m.cfg.Own && !r.began.After(msg.said) {
		return false
	}
	return p.values[msg.topic].After(msg.said.Add(-concurrentWithin))
}

// replaced reports whether a message is a value of a topic for which a later one was said.
func (m *Model) replaced(msg *message) bool {
	return msg.kept && slices.ContainsFunc(m.messages.order, func(other *message) bool {
		return other.kept && other.topic == msg.topic && other.said.After(msg.said)
	})
}

// outOfTurn reports whether a reader may get a message out of its publisher's order: a value may come from the table.
func (m *Model) outOfTurn(told *fleet.Message) bool { return told.Current || told.Kept && !m.cfg.Own }

// Title names a message in a sentence: its text, cut to so many characters, its topic and its kind.
func (a *Account) Title(most int) string { return a.title(most) + a.kind() }

func (a *Account) title(most int) string {
	switch {
	case a.Topic == "":
		return quantity.Quote(a.Text, most)
	case a.Kept && a.Text == "":
		return "the deletion of " + quantity.Quote(a.Topic, wire.MaxTopic)
	case a.Kept:
		return quantity.Quote(a.Text, most) + " kept on " + quantity.Quote(a.Topic, wire.MaxTopic)
	}
	return quantity.Quote(a.Text, most) + " on " + quantity.Quote(a.Topic, wire.MaxTopic)
}
