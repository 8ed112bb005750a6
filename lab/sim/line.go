package sim

import (
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// lineQuantum is how many bytes a pipe may send in its turn on a line: three Ethernet frames.
const lineQuantum = 3 * 1448

// line is one direction of a host's narrow access line. All its connections share it in turns, as TCP flows roughly do. What
// waits stays with the writer, in its socket buffer and its queue.
type line struct {
	rate  quantity.Bytes // per second; zero if the line is not narrow
	turns []*pipe        // the first is sending
}

// Narrow puts the host behind a line that carries so many bytes a second in each direction. Zero ends that.
func (h *Host) Narrow(rate quantity.Bytes) {
	w := h.w
	if h.downlink.rate == rate {
		return
	}
	h.downlink.rate = rate
	h.uplink.rate = rate
	w.narrowed = slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.downlink.rate > 0 })
	w.changed()
}

// line is the bottleneck of the pipe, or nil. Of two narrow lines, only the narrower counts.
func (p *pipe) line() *line {
	up, down := &p.from.site.uplink, &p.to.site.downlink
	switch {
	case p.from.site == p.to.site || up.rate == 0 && down.rate == 0:
		return nil
	case down.rate == 0 || 0 < up.rate && up.rate < down.rate:
		return up
	}
	return down
}

// join has a pipe wait for its turn.
func (l *line) join(w *World, p *pipe) {
	if p.inLine {
		return
	}
	p.inLine = true
	l.turns = append(l.turns, p)
	if len(l.turns) == 1 {
		l.transmit(w)
	}
}

// transmit carries a quantum of the first pipe, and goes on with the next.
func (l *line) transmit(w *World) {
	p := l.turns[0]
	size := p.due(w, lineQuantum)
	var takes time.Duration
	if l.rate > 0 {
		takes = time.Duration(size) * time.Second / time.Duration(l.rate)
	}
	w.After(takes, func() {
		l.turns = l.turns[1:]
		if len(l.turns) > 0 {
			l.transmit(w)
		}
		p.inLine = false
		p.carried = size
		p.waiting = false
		p.schedule(w)
	})
}

// due is how many bytes of the pipe have reached the line, up to most.
func (p *pipe) due(w *World, most int) (size int) {
	for i := p.head; i < len(p.segments) && p.segments[i].at <= w.now && size < most; i++ {
		size += len(p.segments[i].frame)
	}
	return min(size, most)
}
