package framelog

import "slices"

// Spill sets a function that receives the packets that Message evicts, oldest first. The function is called with the log
// locked.
func (l *Log) Spill(to func([]Packet)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spill = to
}

// EndSpill removes the function that Spill set, and returns the packets that are still in the log.
func (l *Log) EndSpill() []Packet {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spill = nil
	return slices.Clone(l.packets)
}

// Of returns a Log that holds the given packets, for display only.
func Of(packets []Packet) *Log { return &Log{packets: packets} }

// Excerpt collects the packets around one moment, up to the capacity of a Log. Half of the capacity is for packets before that
// moment, and half for packets after it. Either half can use space that the other does not need.
type Excerpt struct {
	Around  float64 // the moment, in Unix milliseconds
	Packets []Packet

	all    room
	before room // the space used by the packets that were sent up to Around
	full   bool
}

// room is the space that some packets use, as a count and in bytes.
type room struct{ packets, bytes int }

func (r *room) add(p *Packet, sign int) {
	r.packets += sign
	r.bytes += sign * len(p.Frames[0].Text)
}

// exceeds reports whether r is more than the capacity of a Log divided by parts.
func (r *room) exceeds(parts int) bool {
	return r.packets > maxPackets/parts || r.bytes > maxBodyBytes/parts
}

// Add adds the next packet. Packets must be added in the order in which they were sent. It returns false once the Excerpt is
// full.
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
