package sim

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// lineQuantum is how many bytes a pipe may send in its turn on a line: three Ethernet frames.
const lineQuantum = 3 * 1448

// lostReads applies when peers share one simulated CPU. In one of every lostReads socket reads, a peer is preempted
// during the read, so the wait looks like low bandwidth. Otherwise the peer is preempted between two reads.
const lostReads = 8

// line is one direction of a host's low-bandwidth access line. The host's connections share the line round-robin,
// roughly as TCP flows do. Waiting data stays with the writer, in its socket buffer and its queue.
type line struct {
	rate    quantity.Bytes // Bytes per second, or zero for no limit.
	quantum int            // The number of bytes that a pipe sends in one turn.
	traffic Traffic
	turns   []*pipe // The waiting pipes. The first one is sending.
}

// Narrow limits the host's bandwidth to rate bytes per second in each direction. Zero removes the limit.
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

// ShareProcessor makes all peers take turns on one processor. The processor handles rate bytes per second, in reads of
// the usual size. Only reading takes time. Data that waits for the processor has already arrived in the reader's
// socket. A rate of zero ends the sharing.
func (w *World) ShareProcessor(rate quantity.Bytes) {
	w.processor.rate, w.processor.quantum = rate, readSize
}

// line returns the bottleneck of the pipe, or nil. If both hosts have a bandwidth limit, only the lower limit applies.
// The shared processor applies only if neither host has one.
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

// isBacklogged reports whether a pipe needs more than its next turn.
func (l *line) isBacklogged() bool {
	return slices.ContainsFunc(l.turns, func(p *pipe) bool { return p.bytes > l.quantum })
}

// join adds p to the pipes that wait for a turn.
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

// transmit sends one quantum from the first waiting pipe, and then continues with the next pipe.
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

// due returns how many bytes of the pipe have reached the line, capped at most.
func (p *pipe) due(w *World, most int) (size int) {
	for i := p.head; i < len(p.segments) && p.segments[i].at <= w.now && size < most; i++ {
		size += len(p.segments[i].frame)
	}
	return min(size, most)
}

// measure gives the receiving peer the bandwidth samples (package gauge) that real reads of the given number of bytes
// would produce.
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
	// A pipe without a bottleneck delivers whole writes. A real socket would split them into reads of readSize, and the
	// last read would end at a frame boundary.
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
