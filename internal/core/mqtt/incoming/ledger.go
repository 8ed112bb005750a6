package incoming

import (
	"hash/crc32"
	"slices"
)

// maxSums limits the payload checksums that a Ledger remembers for one topic. Beyond the limit, the oldest is forgotten.
// If the broker sends that payload again, it counts as a new write.
const maxSums = 4

// Sum is the checksum of a payload. A deletion has the Sum 0.
type Sum uint32

// SumOf returns the checksum of payload. Sums are stored, so the function must never change. A parts.Manifest uses the same
// checksum.
func SumOf(payload []byte) Sum { return Sum(crc32.ChecksumIEEE(payload)) }

// Ledger records the checksums of the retained messages that were exchanged with one remote broker.
// When that broker reconnects and resends all its retained messages, the Ledger tells the changed ones from the old ones.
// Each connection has its own Ledger. The zero value describes a broker that has never connected.
type Ledger struct {
	pages   [Pages]page
	known   bool // Load has restored state that an earlier connection saved.
	opening opening
	flights map[uint16]flight // unacknowledged retained messages by packet ID; the send window limits their number
}

// entry is the state of one topic in a Ledger.
type entry struct {
	// sums has the checksums of the payloads that the broker may retain. The last one was exchanged most recently.
	sums []Sum

	before    []Sum // before is the value of sums when the broker connected.
	stored    bool  // The broker had a retained message on the topic, and has not resent it on this connection yet.
	settled   bool  // The broker's resend of its retained message is over, so only queued or new messages can follow.
	overruled bool  // We have rejected a message of the broker and sent it our own value, so its further queued messages lose too.
	overtaken bool  // A newly published message has arrived, so any queued or resent message that follows is outdated.
}

// flight is a retained message that the broker has yet to acknowledge.
type flight struct {
	topic string
	sum   Sum
}

// Value describes the retained message that our side, the mesh of peers, has for a topic.
type Value struct {
	Sum      Sum
	Own      bool // The value arrived over this bridge.
	Outgoing bool // The mesh forwards this topic to the bridge.
	Expires  bool
}

// Verdict says what to do with a retained message that the remote broker has sent.
type Verdict int

// These are the verdicts.
const (
	Take     Verdict = iota // publish the message in the mesh
	Echo                    // publish the message in the mesh, and also send it back to the broker
	Drop                    // acknowledge the message, but do not publish it
	Overrule                // like Drop, but also send the broker the mesh's retained message or deletion
)

// Doubts reports whether the retained message just received on topic may be an old one that the broker resends after connecting.
// If so, the caller must ask Judge what to do with it. If not, the caller can publish it.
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
	// After its queued messages, the broker will resend its current retained message for this topic.
	e.stored = l.opening.queued && sum != 0
	e.settled = e.settled || !l.opening.queued
	if verdict == Drop && sum == v.Sum {
		l.cross(topic, sum, true)
	}
	return verdict
}

func (l *Ledger) verdict(e *entry, sum Sum, v *Value) Verdict {
	queued := l.opening.queued
	// unaware is true if the broker wrote this message before it received the mesh's value.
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

// cross records that the payload with checksum sum was sent to or received from the broker.
// If certain is true, the broker now retains that payload, so earlier checksums are dropped.
// Otherwise they are kept, because the broker may still retain an earlier payload.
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
