package framelog

import (
	"slices"
	"time"
)

// Client is the value of Packet.From or Packet.To for the lab's client.
const Client = -1

// maxBodyBytes limits the total body size of the messages in a Log. Above it, the oldest quarter of the packets is dropped.
const maxBodyBytes = 16 << 20

// Message is like Sent, but for one Maelstrom message with a type and a body.
func (l *Log) Message(from, to int, kind, body string, now, due time.Time) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.packets) == maxPackets || l.bodyBytes > maxBodyBytes {
		old := l.packets[:len(l.packets)/4]
		for i := range old {
			l.bodyBytes -= len(old[i].Frames[0].Text)
		}
		if l.spill != nil {
			l.spill(slices.Clone(old))
		}
		l.dropped += uint64(len(old))
		l.packets = slices.Delete(l.packets, 0, len(old))
	}
	l.bodyBytes += len(body)
	number := l.dropped + uint64(len(l.packets)) + 1
	frames := []Frames{{Verb: kind, Count: 1, Text: body}}
	l.packets = append(l.packets, Packet{Number: number, From: from, To: to, Sent: Millis(now), Due: Millis(due), Frames: frames})
	return number
}

// Lost notes that a packet will never arrive, and why. HasArrived reports that like an arrival.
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
