package framelog

import "slices"

// Spill has a function get the packets that Message drops for room, the oldest first. It is called with the log locked.
func (l *Log) Spill(to func([]Packet)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spill = to
}

// EndSpill ends that, and returns the packets that the log still has.
func (l *Log) EndSpill() []Packet {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spill = nil
	return slices.Clone(l.packets)
}

// Of returns a log that only shows these packets.
func Of(packets []Packet) *Log { return &Log{packets: packets} }

// Excerpt is the packets around one moment, as many as a Log holds. Half of the room is for those before the moment, and
// each side gets what the other leaves.
type Excerpt struct {
	Around  float64 // Unix milliseconds
	Packets []Packet

	all    room
	before room // of the packets that were sent up to the moment
	full   bool
}

// room is what packets take.
type room struct{ packets, bytes int }

func (r *room) add(p *Packet, sign int) {
	r.packets += sign
	r.bytes += sign * len(p.Frames[0].Text)
}

// exceeds reports whether that is more than one of so many equal parts of a Log.
func (r *room) exceeds(parts int) bool {
	return r.packets > maxPackets/parts || r.bytes > maxBodyBytes/parts
}

// Add takes the next packet, in the order in which they were sent. It reports false once no later one has room.
func (e *Excerpt) Add(p Packet) bool {
	if e.full {
		return false
	}
	e.all.add(&p, 1)
	if p.Sent <= e.Around {
		e.before.add(&p, 1)
	}
	e.Packets = append(e.Packets, p)
	for e.all.exceeds(1) && e.before.exceeds(2) {
		e.all.add(&e.Packets[0], -1)
		e.before.add(&e.Packets[0], -1)
		e.Packets = e.Packets[1:]
	}
	e.full = e.all.exceeds(1)
	if e.full {
		e.Packets = e.Packets[:len(e.Packets)-1]
	}
	return !e.full
}
