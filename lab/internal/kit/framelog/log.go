// Package framelog keeps the newest frames that simulated peers or a user's nodes have sent, for the web page's space-time
// diagram.
//
// It does not need a list of the protocol's verbs. Package wire finds the frame boundaries, and a frame's verb is its first
// word.
package framelog

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// maxPackets limits the log to about 25 MB. At the limit, the oldest quarter is dropped. Window.Since then says where the
	// log begins.
	maxPackets = 100_000
	// maxText is how many bytes of a frame are kept.
	maxText = 240
	// maxRuns is the most entries in Packet.Frames, where each entry stands for consecutive frames of one type. The
	// last entry counts all remaining frames.
	maxRuns = 12
)

// preludes lists the frame types that only give context for the next frame, such as its publisher. The log shows them
// in the same Packet as that frame.
var preludes = []string{"ORIGIN", "CLOCK", "LANE"}

// Packet is the data that a peer writes to a connection at one instant, or one datagram. Times are Unix milliseconds.
type Packet struct {
	Number   uint64    `json:"n"`
	From     int       `json:"from"`
	To       int       `json:"to"` // 0 means multicast
	Sent     float64   `json:"sent"`
	Due      float64   `json:"due"` // when the packet arrives if no fault delays it
	Arrivals []Arrival `json:"arrivals"`
	Frames   []Frames  `json:"frames"`
	Lost     string    `json:"lost,omitempty"` // why the packet will never arrive, if that is known
	// Discarded is when the packet's connection ended before the packet was read. It is 0 otherwise.
	Discarded float64 `json:"discarded,omitempty"`
	// Client names the client at one end of the packet, such as c7. Older recordings lack it.
	Client string `json:"client,omitempty"`

	joined int // how many of the writes that were merged into the packet have not arrived yet
}

// Arrival says when a peer read a packet.
type Arrival struct {
	Peer int     `json:"peer"`
	At   float64 `json:"at"`
}

// Frames describes consecutive frames of one type. Verb is that type, such as IHAVE.
type Frames struct {
	Verb  string `json:"verb"`
	Count int    `json:"count"`
	Text  string `json:"text"` // the beginning of the first frame, including its body
}

func (f Frames) meaningful() bool { return !slices.Contains(preludes, f.Verb) }

// Log implements sim.Tap. It is safe for concurrent use, and the zero value is ready to use.
type Log struct {
	mu      sync.Mutex
	packets []Packet // in the order in which they were sent
	dropped uint64   // how many older packets were dropped
	awaited *Filter
	arrived bool // a packet that awaited selects has arrived

	bodyBytes int            // the total body size of the packets that Message has added
	spill     func([]Packet) // receives the packets that Message evicts; may be nil
}

// Sent implements sim.Tap.
func (l *Log) Sent(from, to int, data []byte, now, due time.Time) uint64 {
	frames := split(data)
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.packets); n > 0 && l.packets[n-1].join(from, to, frames, Millis(now), Millis(due)) {
		return l.packets[n-1].Number
	}
	if len(l.packets) == maxPackets {
		l.packets = slices.Delete(l.packets, 0, maxPackets/4)
		l.dropped += maxPackets / 4
	}
	number := l.dropped + uint64(len(l.packets)) + 1
	l.packets = append(l.packets, Packet{Number: number, From: from, To: to, Sent: Millis(now), Due: Millis(due), Frames: frames})
	return number
}

// join merges a write into the packet, and reports whether it did. The write must be sent between the same peers at the same
// instant. It must also arrive at the same time, unless the packet holds only preludes so far.
func (p *Packet) join(from, to int, frames []Frames, now, due float64) bool {
	together := p.From == from && p.To == to && to != 0 && p.Sent == now && len(p.Arrivals) == 0
	if !together || len(p.Frames)+len(frames) > maxRuns {
		return false
	}
	if slices.ContainsFunc(p.Frames, Frames.meaningful) && p.Due != due {
		return false
	}
	p.Frames = slices.Concat(p.Frames, frames) // copy, because a Window may still share the old slice
	p.Due = due
	p.joined++
	return true
}

// Arrived implements sim.Tap.
func (l *Log) Arrived(number uint64, to int, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if number <= l.dropped {
		return
	}
	p := &l.packets[number-l.dropped-1]
	if p.joined > 0 {
		p.joined--
		return
	}
	p.Arrivals = append(p.Arrivals, Arrival{to, Millis(now)})
	if l.awaited != nil && len(p.Arrivals) == 1 && l.awaited.selects(p) {
		l.arrived = true
	}
}

// Discarded records that a packet's connection has ended, so that it will never arrive.
func (l *Log) Discarded(number uint64, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if number > l.dropped {
		l.packets[number-l.dropped-1].Discarded = Millis(now)
	}
}

// Await sets the filter that selects the packets for HasArrived.
func (l *Log) Await(f Filter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaited = &f
	l.arrived = false
}

// HasArrived reports whether an awaited packet has arrived since the last call.
func (l *Log) HasArrived() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	arrived := l.arrived
	l.arrived = false
	return arrived
}

// Millis converts a time to the web page's format: Unix milliseconds, with microsecond precision.
func Millis(t time.Time) float64 { return float64(t.UnixMicro()) / 1000 }

// split splits data into frames. Data that is not a frame, such as an announcement, stays in one piece.
func split(data []byte) (list []Frames) {
	var decoded wire.Frame
	for len(data) > 0 {
		n, err := wire.Decode(data, &decoded)
		note, isNote := decoded.Note()
		if err != nil || n == 0 {
			n = len(data)
			isNote = false
		}
		frame := bytes.TrimSuffix(data[:n], []byte("\n"))
		data = data[n:]
		frame = frame[:min(len(frame), maxText)]
		verb, _, _ := bytes.Cut(frame, []byte(" "))
		if isNote {
			verb = []byte(verbOfNote(note))
		}
		last := len(list) - 1
		switch {
		case last >= 0 && (list[last].Verb == string(verb) || len(list) == maxRuns):
			list[last].Count++
		case len(list) == maxRuns-1:
			list = append(list, Frames{Verb: "more", Count: 1})
		default:
			list = append(list, Frames{Verb: string(verb), Count: 1, Text: string(frame)})
		}
	}
	return list
}

// verbOfNote returns the frame type to display for a note, a protocol extension that travels as an ORIGIN frame. The
// note that begins an anti-entropy round for kept values is shown as "table".
func verbOfNote(n wire.Note) string {
	if n.Kind == wire.NoteTable {
		return "table"
	}
	return "note"
}
