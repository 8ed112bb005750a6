package incoming

import (
	"hash/crc32"
	"slices"
)

// maxSums bounds the payloads that are remembered for a topic. Beyond it the oldest is forgotten, and would count as a change.
const maxSums = 4

// Sum is the checksum of a payload. A deletion has the Sum 0.
type Sum uint32

// SumOf returns the checksum of payload. Sums are stored, so the function must never change. A parts.Manifest uses the same
// checksum.
func SumOf(payload []byte) Sum { return Sum(crc32.ChecksumIEEE(payload)) }

// Ledger records the retained messages that have crossed one bridge. Each connection has its own Ledger. The zero value
// describes a bridge that has never connected.
type Ledger struct {
	pages   [Pages]page
	known   bool // A page from an earlier connection was loaded.
	opening opening
	flights map[uint16]flight // by packet ID; the window of the connection bounds them
}

// entry is the state of one topic in a Ledger.
type entry struct {
	sums      []Sum // sums lists the payloads that the broker may have. The last one counts as having crossed.
	before    []Sum // before is the value of sums when the broker connected.
	stored    bool  // the broker is known to have a retained message, which it has yet to send
	settled   bool  // The broker's further messages on the topic are live, unless they were queued.
	overruled bool  // We have resent the mesh's value, which overrides all queued messages on the topic.
	overtaken bool  // a live message has arrived, so a queued or stored one is outdated
}

// flight is a retained message that the broker has yet to acknowledge.
type flight struct {
	topic string
	sum   Sum
}

// Value describes the mesh's retained value for a topic.
type Value struct {
	Sum      Sum
	Own      bool // The value arrived over this bridge.
	Outgoing bool // The mesh forwards this topic to the bridge.
	Expires  bool
}

// Verdict is what to do with a retained message of the broker.
type Verdict int

// The verdicts.
const (
	Take     Verdict = iota // publish it
	Echo                    // publish it, also to the bridge
	Drop                    // only acknowledge it
	Overrule                // acknowledge it, and send the bridge the mesh's value or deletion
)

// Doubts reports whether the retained message just received on topic must be passed to Judge. If not, its verdict is Take.
func (l *Ledger) Doubts(topic string) bool {
	e := l.entryOf(topic)
	return e != nil && (!e.settled || l.opening.queued || e.overtaken && !l.opening.live)
}

// Judge decides what to do with a retained message from the broker. Call Received first. v is nil if the mesh knows of no
// value or deletion for the topic.
func (l *Ledger) Judge(topic string, sum Sum, v *Value) Verdict {
	if !l.Doubts(topic) {
		return Take
	}
	e := l.entryOf(topic)
	if e.overtaken && !l.opening.live {
		return Drop
	}
	e.overtaken = l.opening.live
	verdict := Take
	if v != nil {
		verdict = l.verdict(e, sum, v)
	}
	// The broker's stored message will follow its queued messages.
	e.stored = l.opening.queued && sum != 0
	e.settled = e.settled || !l.opening.queued
	if verdict == Drop && sum == v.Sum {
		l.cross(topic, sum, true)
	}
	return verdict
}

func (l *Ledger) verdict(e *entry, sum Sum, v *Value) Verdict {
	queued := l.opening.queued
	// The broker wrote this message before it received the mesh's value.
	unaware := !l.opening.live && (queued || e.stored || last(e.sums) != v.Sum)
	meshChanged := l.known && v.Outgoing && !v.Own && v.Sum != last(e.before)
	repeats := !l.opening.live && (queued || e.stored || v.Own) && sum == v.Sum && !v.Expires
	superseded := !v.Own && sum != 0 && sum != v.Sum && slices.Contains(e.before, sum)
	loses := superseded || meshChanged && unaware
	switch {
	case repeats, loses && queued && e.overruled:
		return Drop
	case loses:
		e.overruled = true
		return Overrule
	case v.Outgoing:
		return Echo
	}
	return Take
}

// Took records that the mesh has published a retained message from the broker.
func (l *Ledger) Took(topic string, sum Sum, verdict Verdict) { l.cross(topic, sum, verdict != Echo) }

// Sent records a retained message that was sent to the broker. id is its packet ID, or 0 at QoS 0.
func (l *Ledger) Sent(topic string, sum Sum, id uint16) {
	if id == 0 {
		l.cross(topic, sum, false)
		return
	}
	if l.flights == nil {
		l.flights = map[uint16]flight{}
	}
	l.flights[id] = flight{topic, sum}
}

// Acknowledged notes a PUBACK of the broker, and reports whether it is for a retained message.
func (l *Ledger) Acknowledged(id uint16) bool {
	f, ok := l.flights[id]
	if ok {
		delete(l.flights, id)
		l.cross(f.topic, f.sum, true)
	}
	return ok
}

// cross records that a payload has crossed the bridge. If certain is false, the broker may still have an earlier payload.
func (l *Ledger) cross(topic string, sum Sum, certain bool) {
	e := l.entryOf(topic)
	if e == nil {
		return
	}
	var sums []Sum
	if !certain {
		sums = slices.DeleteFunc(slices.Clone(e.sums), func(s Sum) bool { return s == sum || s == 0 })
		sums = sums[max(len(sums)-(maxSums-1), 0):]
	}
	if sum != 0 || len(sums) > 0 {
		sums = append(sums, sum)
	}
	p, k := l.pageOf(topic)
	p.changed = p.changed || !slices.Equal(sums, e.sums)
	e.sums = sums
	if len(sums) == 0 && (len(e.before) == 0 || l.opening.over) {
		delete(p.entries, k)
	}
}

func last(sums []Sum) Sum {
	if len(sums) == 0 {
		return 0
	}
	return sums[len(sums)-1]
}
