package sim

import (
	"cmp"
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// lineQuantum is how many bytes a pipe may send in its turn on a line: three Ethernet frames.
const lineQuantum = 3 * 1448

// lostReads says how often a peer on a shared processor loses that within a read, and not between two: once in so many reads.
const lostReads = 8

// line is one direction of a host's narrow access line. All its connections share it in turns, as TCP flows roughly do. What
// waits stays with the writer, in its socket buffer and its queue.
type line struct {
	rate    quantity.Bytes // per second; zero if the line is not narrow
	quantum int            // how many bytes a pipe sends in its turn
	traffic Traffic
	turns   []*pipe // the first is sending
}

// Narrow puts the host behind a line that carries so many bytes a second in each direction. Zero ends that.
func (h *Host) Narrow(rate quantity.Bytes) {
	w := h.w
	if h.downlink.rate == rate {
		return
	}
	h.downlink.rate, h.downlink.quantum = rate, lineQuantum
	h.uplink.rate, h.uplink.quantum = rate, lineQuantum
	w.narrowed = slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.downlink.rate > 0 })
	w.changed()
}

// ShareProcessor has all peers take turns on one processor, which handles so many bytes a second in reads of the usual size. Only
// reading takes time. What waits for the processor has arrived, and is in the reader's socket. Zero ends that.
func (w *World) ShareProcessor(rate quantity.Bytes) {
	w.processor.rate, w.processor.quantum = rate, readSize
}

// line is the bottleneck of the pipe, or nil. Of two narrow lines only the narrower counts, and beside one the processor does not.
func (p *pipe) line() *line {
	up, down := &p.from.site.uplink, &p.to.site.downlink
	switch {
	case p.from.site == p.to.site || up.rate == 0 && down.rate == 0:
		if processor := &p.to.w.processor; processor.rate > 0 {
			return processor
		}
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
	p.joinedAt = w.now
	l.turns = append(l.turns, p)
	if len(l.turns) == 1 {
		l.transmit(w)
	}
}

// transmit carries a quantum of the first pipe, and goes on with the next.
func (l *line) transmit(w *World) {
	p := l.turns[0]
	size := p.due(w, l.quantum)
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

// measure gives the reader of a pipe the samples that real reads of so many bytes would give it (package gauge).
func (p *pipe) measure(w *World, bytes int, beganInFrame bool) {
	h := p.to
	if l := p.line(); l != nil {
		if !beganInFrame || len(p.partial) == 0 {
			return
		}
		waited := time.Duration(w.now - p.joinedAt)
		if l == &w.processor && w.rng.IntN(lostReads) > 0 {
			waited = 0
		}
		h.mesh.Measure(h.local(), p.toConn, bytes, waited)
		return
	}
	// Any other pipe hands over whole writes. A socket would cut them into reads of readSize, and the last would end with a frame.
	var waited time.Duration
	if bytes <= readSize {
		return
	}
	if bandwidth := cmp.Or(w.rule(p.from, p.to).Bandwidth, w.cfg.Bandwidth); bandwidth > 0 {
		waited = readSize * time.Second / time.Duration(bandwidth)
	}
	for ; bytes > readSize; bytes -= readSize {
		h.mesh.Measure(h.local(), p.toConn, readSize, waited)
	}
}
