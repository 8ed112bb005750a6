package framelog

import (
	"slices"
	"time"
)

// Client is the value of Packet.From or Packet.To for the lab's client.
const Client = -1

// maxBodyBytes limits the total body size of the messages in a Log. The oldest packets are dropped until a new body fits.
// A single body that exceeds the limit is kept alone.
const maxBodyBytes = 16 << 20

// Message is like Sent, but for one Maelstrom message with a type and a body.
func (l *Log) Message(from, to int, kind, body string, now, due time.Time) uint64 {
	return l.add(Packet{From: from, To: to, Sent: Millis(now), Due: Millis(due)}, kind, body)
}

// ClientMessage is like Message, for a message from or to the named client. No fault delays it.
func (l *Log) ClientMessage(client string, from, to int, kind, body string, now time.Time) uint64 {
	return l.add(Packet{Client: client, From: from, To: to, Sent: Millis(now), Due: Millis(now)}, kind, body)
}

func (l *Log) add(p Packet, kind, body string) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.packets) == maxPackets || len(l.packets) > 0 && l.bodyBytes+len(body) > maxBodyBytes {
		l.dropOldestQuarter()
	}
	l.bodyBytes += len(body)
	p.Number = l.dropped + uint64(len(l.packets)) + 1
	p.Frames = []Frames{{Verb: kind, Count: 1, Text: body}}
	l.packets = append(l.packets, p)
	return p.Number
}

// dropOldestQuarter drops a quarter of the packets that Message has added, and at least one. The log must not be empty.
func (l *Log) dropOldestQuarter() {
	old := l.packets[:max(len(l.packets)/4, 1)]
	for i := range old {
		l.bodyBytes -= len(old[i].Frames[0].Text)
	}
	if l.spill != nil {
		l.spill(slices.Clone(old))
	}
	l.dropped += uint64(len(old))
	l.packets = slices.Delete(l.packets, 0, len(old))
}

// Lost records that a packet will never arrive, and why. If the packet matches the filter of Await, the next call of
// HasArrived returns true, as it would after an arrival.
func (l *Log) Lost(number uint64, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if number <= l.dropped {
		return
	}
	p := &l.packets[number-l.dropped-1]
	p.Lost = why
	if l.awaited != nil && l.awaited.selects(p) {
		l.arrived = true
	}
}
