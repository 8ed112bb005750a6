package framelog

import (
	"cmp"
	"slices"
	"strings"
)

// Filter selects packets. The zero value selects all between peers.
type Filter struct {
	Skip  []string `json:"skip"`  // verbs: a packet that has no others, apart from preludes, is left out
	Peers []int    `json:"peers"` // only what these send or receive, and multicasts

	Client bool `json:"client"` // also the client's requests and their answers, but for reads
	Reads  bool `json:"reads"`  // also its reads, of which there are many
	// Text leaves out each packet in whose frames it does not stand.
	Text string `json:"text"`
}

func (f *Filter) selects(p *Packet) bool {
	if len(f.Peers) > 0 && p.To != 0 && !slices.Contains(f.Peers, p.From) && !slices.Contains(f.Peers, p.To) {
		return false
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

// Window is the network as it was at one moment. Times are Unix milliseconds, and 0 is none.
type Window struct {
	At float64 `json:"at"`
	// Packets are the last that had arrived or were overdue, in that order, and then the next that were under way.
	Packets  []Packet `json:"packets"`
	InFlight int      `json:"in_flight"`
	// Before and After are the nearest other moments at which a packet arrived or was dropped.
	Before float64 `json:"before"`
	After  float64 `json:"after"`
	// Since is from when on the log has everything, once it has dropped packets.
	Since float64 `json:"since"`
}

// end is when the packet first arrived, or when it is due.
func (p *Packet) end() float64 {
	if len(p.Arrivals) > 0 {
		return p.Arrivals[0].At
	}
	return p.Due
}

// asOf is the packet without the arrivals after a moment.
func (p Packet) asOf(at float64) Packet {
	n := len(p.Arrivals)
	for n > 0 && p.Arrivals[n-1].At > at {
		n--
	}
	p.Arrivals = p.Arrivals[:n:n] // the log only appends, so these can be shared
	return p
}

func byEnd(a, b Packet) int {
	return cmp.Or(cmp.Compare(a.end(), b.end()), cmp.Compare(a.Number, b.Number))
}

// Window returns the network at a moment, with so many of the packets before it, and so many of those under way.
// Window.InFlight counts all of the latter.
func (l *Log) Window(at float64, most, mostInFlight int, f Filter) Window {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := Window{At: at}
	if l.dropped > 0 {
		w.Since = l.packets[0].Sent
	}
	var past, flying []Packet
	cutoff := 0.0 // enough packets are known that ended no earlier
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
