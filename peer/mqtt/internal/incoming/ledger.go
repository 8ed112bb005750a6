package incoming

import (
	"hash/crc32"
	"slices"
)

// maxSums bounds the payloads that are remembered for a topic. Beyond it the oldest is forgotten, and would count as a change.
const maxSums = 4

// Sum stands for a payload. That of a deletion is 0.
type Sum uint32

// SumOf is stored, so it must never change. It is the checksum of a parts.Manifest too.
func SumOf(payload []byte) Sum { return Sum(crc32.ChecksumIEEE(payload)) }

// Ledger has the retained messages that have crossed one bridge. It serves one connection, and its zero value is that of a bridge
// which has never connected.
type Ledger struct {
	pages   [Pages]page
	known   bool // an earlier connection has left a page
	opening opening
	flights map[uint16]flight // by packet ID; the window of the connection bounds them
}

// entry is a topic in a Ledger.
type entry struct {
	sums      []Sum // of the payloads that the broker may have; the last one counts as crossed
	before    []Sum // those at CONNECT
	stored    bool  // the broker is known to have a retained message, which it has yet to send
	settled   bool  // the broker's further fresh messages are live
	overruled bool  // the mesh's value has gone out again, which answers the whole queue
	overtaken bool  // a live message has arrived, so a queued or stored one is outdated
}

// flight is a retained message that the broker has yet to acknowledge.
type flight struct {
	topic string
	sum   Sum
}

// Value is what the mesh has on a topic.
type Value struct {
	Sum      Sum
	Own      bool // it came over this bridge
	Outgoing bool // the bridge is sent it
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

// Doubts reports whether the retained message that was last received needs a call of Judge. Otherwise its verdict is Take.
func (l *Ledger) Doubts(topic string) bool {
	e := l.entryOf(topic)
	return e != nil && (!e.settled || l.opening.queued || e.overtaken && !l.opening.live)
}

// Judge follows the call of Received for a retained message. The value is nil if the mesh has no trace of one.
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
	// The stored message follows those of the queue.
	e.stored = l.opening.queued && sum != 0
	e.settled = e.settled || !l.opening.queued
	if verdict == Drop && sum == v.Sum {
		l.cross(topic, sum, true)
	}
	return verdict
}

func (l *Ledger) verdict(e *entry, sum Sum, v *Value) Verdict {
	queued := l.opening.queued
	unaware := !l.opening.live && (queued || e.stored || last(e.sums) != v.Sum) // the broker wrote it before it had the value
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

// Took notes a retained message of the broker that the mesh has published.
func (l *Ledger) Took(topic string, sum Sum, verdict Verdict) { l.cross(topic, sum, verdict != Echo) }

// Sent notes a retained message to the broker. Its packet ID is 0 at QoS 0.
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

// cross notes a payload. Unless it is certain, the broker may still have an earlier one.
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
