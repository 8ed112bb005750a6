package watch

import (
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/peer/mesh"
)

// Transient messages are followed as events are, and are in none of the events' figures: no peer is promised one. A message with
// a time to live is owed until that ends. After that no reader gets it, although an event still travels from log to log.

const (
	attrTransient = "hearsay.transient"
	attrTopic     = "messaging.destination.name"

	// ownTopics is how the topics of the peers' own transient messages begin, such as heartbeats.
	ownTopics = "$hearsay/"
)

// hidden reports whether a span is about a message of the peers themselves.
func (a attrs) hidden() bool {
	return a.flag(attrTransient) && strings.HasPrefix(a.text(attrTopic), ownTopics)
}

// counted returns the counters of a message's kind.
func (m *Model) counted(transient bool) *counts {
	if transient {
		return &m.measures.transient
	}
	return &m.measures.counts
}

// nextOrdinal is the place that a message takes at a peer: in its log, or if it is transient, among the writes to its table.
func (p *place) nextOrdinal(msg *message) uint64 {
	if msg.transient {
		return p.writes
	}
	p.holds++
	return p.holds
}

// covers reports whether a table was asked for after its peer had a message with that ordinal.
func (q *tableQuestion) covers(msg *message, ordinal uint64) bool {
	if msg.transient {
		return ordinal <= q.writes
	}
	return ordinal <= q.holds
}

// retention is how long peers keep a message for each other.
func (m *Model) retention(msg *message) time.Duration {
	if msg.transient {
		return mesh.TransientRetain
	}
	return m.cfg.Retain
}

// deadAt reports whether a message's time to live has ended by then.
func (msg *message) deadAt(t time.Time) bool { return msg.ttl > 0 && t.Sub(msg.said) >= msg.ttl }

// mayLapse reports whether time alone can end the wait for a message.
func (msg *message) mayLapse() bool { return msg.transient || msg.ttl > 0 }

// lapse turns how a peer would stand to an event into how it stands to this message.
func (m *Model) lapse(msg *message, p *place, r *run, what standing) standing {
	switch {
	case what == hasIt && msg.deadAt(msg.hopTo(runRef{p.Number, r.number}).at):
		return outlived
	case !what.missing() && !what.unserved():
		return what
	case msg.deadAt(m.now):
		return outlived
	case !msg.transient:
		return what
	case m.now.Sub(msg.said) > mesh.TransientRetain, what == isDue && m.overdue(msg):
		return passedBy
	case what == wasUnserved: // by the retention of events
		return isUnserved
	}
	return what
}

// whyLapsed says why a message is not owed to a peer that stands to it as outlived or passedBy.
func whyLapsed(msg *message, what standing) string {
	if what == outlived {
		return "its time to live of " + quantity.Time(msg.ttl) + " ended before it came"
	}
	return "it is transient, and did not come while peers kept it"
}

// excuseTransient counts what peers lack of a transient message as missed, and in no figure of events.
func (f *Fate) excuseTransient() {
	f.Missed += f.Missing + f.Expired + f.Pending
	f.Owed -= f.Missing
	f.Missing = 0
	f.Lacking = nil
	f.Expired = 0
	f.Pending = 0
	f.Unserved = 0
}

// endsValue reports whether a reader is told that a value's time to live has ended. That deletion has the value's ID.
func (m *Model) endsValue(told *fleet.Message) bool {
	msg := m.messages.byID[told.ID]
	return msg != nil && msg.ttl > 0 && told.Kept && told.Text == ""
}

// inLane is what a peer's log of transient messages has of one. That is on no disk, and no new peer fetches it.
func (m *Model) inLane(msg *message, p *place) holding {
	_, has := msg.holdingRun(runRef{p.Number, p.Run})
	switch {
	case !msg.heldBy(p):
		return holdsNothing
	case m.now.Sub(msg.said) > mesh.TransientRetain:
		return holdsAged
	case p.OutOfReach:
		return holdsProbably
	case has && p.Alive:
		return holdsIt
	}
	return holdsGone
}

// kind follows a message's title, unless that is an event which lives for ever.
func (a *Account) kind() string {
	var words []string
	if a.Transient {
		words = append(words, "transient")
	}
	if a.TTLMS > 0 {
		words = append(words, quantity.Millis(float64(a.TTLMS))+" to live")
	}
	if words == nil {
		return ""
	}
	return " (" + strings.Join(words, ", ") + ")"
}
