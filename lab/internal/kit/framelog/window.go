package framelog

import (
	"cmp"
	"slices"
	"strings"
)

// Filter selects packets. The zero value selects all packets between peers.
type Filter struct {
	Skip  []string `json:"skip"`  // omit packets that have only these verbs, ignoring preludes
	Peers []int    `json:"peers"` // if set, select only these peers' packets, and multicasts

	Client bool `json:"client"` // include the client's requests and their answers, except for reads
	Reads  bool `json:"reads"`  // include the client's reads, which are numerous
	// Text, if set, selects only the packets that contain it in one of their frames.
	// A client's name selects all of that client's messages.
	Text string `json:"text"`
}

func (f *Filter) selects(p *Packet) bool {
	if len(f.Peers) > 0 && p.To != 0 && !slices.Contains(f.Peers, p.From) && !slices.Contains(f.Peers, p.To) {
		return false
	}
	if f.Text != "" && f.Text == p.Client {
		return true
	}
	if f.Text != "" && !slices.ContainsFunc(p.Frames, func(x Frames) bool { return strings.Contains(x.Text, f.Text) }) {
		return false
	}
	if p.From == Client || p.To == Client {
		if verb := p.Frames[0].Verb; verb == "read" || verb == "read_ok" {
			return f.Reads
		}
		return f.Client
	}
	bare := !slices.ContainsFunc(p.Frames, Frames.meaningful)
	return slices.ContainsFunc(p.Frames, func(x Frames) bool { return (bare || x.meaningful()) && !slices.Contains(f.Skip, x.Verb) })
}

// Window is the state of the network at one moment. Times are Unix milliseconds, and 0 means no time.
type Window struct {
	At float64 `json:"at"`
	// Packets lists the most recent packets that had arrived or were overdue, followed by the next packets in flight. Both
	// groups are sorted by arrival time.
	Packets  []Packet `json:"packets"`
	InFlight int      `json:"in_flight"`
	// Before and After are the nearest other moments at which a packet arrived or was dropped.
	Before float64 `json:"before"`
	After  float64 `json:"after"`
	// Since is the time from which the log is complete. It is 0 if the log has dropped no packets.
	Since float64 `json:"since"`
}

// end returns when the packet first arrived, or when it is due if it has not arrived.
func (p *Packet) end() float64 {
	if len(p.Arrivals) > 0 {
		return p.Arrivals[0].At
	}
	return p.Due
}

// asOf returns the packet without what happened to it after the time at.
func (p Packet) asOf(at float64) Packet {
	n := len(p.Arrivals)
	for n > 0 && p.Arrivals[n-1].At > at {
		n--
	}
	p.Arrivals = p.Arrivals[:n:n] // the log only appends, so these can be shared
	if p.Discarded > at {
		p.Discarded = 0
	}
	return p
}

func byEnd(a, b Packet) int {
	return cmp.Or(cmp.Compare(a.end(), b.end()), cmp.Compare(a.Number, b.Number))
}

// Window returns the state of the network at the time at. It includes up to most past packets, and up to mostInFlight packets
// in flight. Window.InFlight counts all packets in flight.
func (l *Log) Window(at float64, most, mostInFlight int, f Filter) Window {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := Window{At: at}
	if l.dropped > 0 {
		w.Since = l.packets[0].Sent
	}
	var past, flying []Packet
	cutoff := 0.0 // past packets that ended before this time are no longer needed
	for i := len(l.packets) - 1; i >= 0; i-- {
		if !f.selects(&l.packets[i]) {
			continue
		}
		w.noteArrival(&l.packets[i])
		p := l.packets[i].asOf(at)
		switch {
		case p.Sent > at:
		case p.end() > at:
			flying = append(flying, p)
		case p.end() >= cutoff:
			past = append(past, p)
		}
		if len(past) > 2*most {
			past = latest(past, most)
			cutoff = past[0].end()
		}
	}
	slices.SortFunc(flying, byEnd)
	w.InFlight = len(flying)
	w.Packets = append([]Packet{}, latest(past, most)...)
	w.Packets = append(w.Packets, flying[:min(len(flying), mostInFlight)]...)
	return w
}

func (w *Window) noteArrival(p *Packet) {
	if len(p.Arrivals) == 0 && p.Lost == "" {
		return
	}
	switch at := p.end(); {
	case at < w.At:
		w.Before = max(w.Before, at)
	case at > w.At && (w.After == 0 || at < w.After):
		w.After = at
	}
}

func latest(list []Packet, most int) []Packet {
	slices.SortFunc(list, byEnd)
	return list[max(0, len(list)-most):]
}
