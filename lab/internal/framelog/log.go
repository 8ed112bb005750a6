// Package framelog keeps the newest frames that simulated peers or a user's nodes have sent, for the page's space-time diagram.
//
// It needs to know no verb: a frame is what package wire cuts off, and its verb is its first word.
package framelog

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"hearsay/peer/wire"
)

const (
	// maxPackets bounds the log, at about 25 MB. The oldest quarter goes, and Window.Since says what is left.
	maxPackets = 100_000
	// maxText is how many bytes of a frame are kept.
	maxText = 240
	// maxRuns is how many Frames a packet has. The last one counts the rest.
	maxRuns = 12
)

// preludes are frames that only say how to read the next one. They travel in its packet.
var preludes = []string{"ORIGIN", "CLOCK", "LANE"}

// Packet is what a peer writes to a connection at once, or one datagram. Times are Unix milliseconds.
type Packet struct {
	Number   uint64    `json:"n"`
	From     int       `json:"from"`
	To       int       `json:"to"` // 0 is a multicast
	Sent     float64   `json:"sent"`
	Due      float64   `json:"due"` // when it arrives if no fault holds it up
	Arrivals []Arrival `json:"arrivals"`
	Frames   []Frames  `json:"frames"`
	Lost     string    `json:"lost,omitempty"` // why it will never arrive, where that is known

	joined int // further writes in it that have not arrived yet
}

// Arrival says when a peer read a packet.
type Arrival struct {
	Peer int     `json:"peer"`
	At   float64 `json:"at"`
}

// Frames are consecutive frames with one verb.
type Frames struct {
	Verb  string `json:"verb"`
	Count int    `json:"count"`
	Text  string `json:"text"` // the beginning of the first, with its body
}

func (f Frames) meaningful() bool { return !slices.Contains(preludes, f.Verb) }

// Log is a sim.Tap. Several goroutines may use it, and the zero value is ready.
type Log struct {
	mu      sync.Mutex
	packets []Packet // in the order in which they were sent
	dropped uint64   // packets before these
	awaited *Filter
	arrived bool // a packet that awaited selects has arrived

	bodyBytes int            // of the packets that Message has added
	spill     func([]Packet) // gets those that go; it may be nil
}

// Sent is sim.Tap's.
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

// join adds a write to the packet, if it leaves with it, and either arrives with it or gives it its meaning.
func (p *Packet) join(from, to int, frames []Frames, now, due float64) bool {
	together := p.From == from && p.To == to && to != 0 && p.Sent == now && len(p.Arrivals) == 0
	if !together || len(p.Frames)+len(frames) > maxRuns {
		return false
	}
	if slices.ContainsFunc(p.Frames, Frames.meaningful) && p.Due != due {
		return false
	}
	p.Frames = slices.Concat(p.Frames, frames) // a Window may still have the old list
	p.Due = due
	p.joined++
	return true
}

// Arrived is sim.Tap's.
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

// Await has HasArrived report on the packets that f selects.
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

// Millis is a time as the page has it: Unix milliseconds, to the microsecond.
func Millis(t time.Time) float64 { return float64(t.UnixMicro()) / 1000 }

// split cuts data into frames. What is no frame, such as an announcement, stays in one piece.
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

// verbOfNote names a note, which travels as an ORIGIN frame. The one that begins a round of values has a name of its own.
func verbOfNote(n wire.Note) string {
	if n.Kind == wire.NoteTable {
		return "table"
	}
	return "note"
}
