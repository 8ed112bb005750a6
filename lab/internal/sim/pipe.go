package sim

import (
	"cmp"
	"math"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/internal/judge"
)

// pipe is one direction of a connection, and what is under way in it. Bytes never overtake one another.
type pipe struct {
	from, to         *Host
	fromRun, toRun   uint32
	fromConn, toConn wire.Conn
	back             *pipe // the other direction

	segments []segment
	head     int   // of segments: those before have been read
	bytes    int   // in segments
	last     int64 // when the newest of them arrives
	sent     int64 // when the wire is free again, if bandwidth is bounded
	latency  int64
	waiting  bool  // an evArrive is in the queue
	held     bool  // the network between the two is cut
	heldAt   int64 // since when
	full     bool  // the writer was told to wait
	dead     bool  // nothing comes out of it any more
	slow     bool  // it is in the World's list
	inLine   bool  // it waits for its turn on a narrow line
	joinedAt int64 // since when
	carried  int   // bytes that have crossed that line, and are not read yet
	busy     bool  // its last read was large
	partial  []byte
	stream   judge.Stream // what the judge remembers of its frames
}

// segment is what one write handed over: a frame, a piece of one, or an end.
type segment struct {
	sent  int64
	at    int64
	frame []byte
	end   wire.Reason // the stream ends here: eof or reset

	ticket uint64 // of the Tap; 0 if there is none
}

func (p *pipe) push(w *World, frame []byte, end wire.Reason) {
	if p.dead {
		return
	}
	at := max(p.last, w.now+p.delay(w, len(frame)))
	p.last = at
	if last := len(w.drained) - 1; p.segments == nil && last >= 0 {
		p.segments = w.drained[last]
		w.drained = w.drained[:last]
	}
	p.segments = append(p.segments, segment{w.now, at, frame, end, w.tapWrite(p, frame, end, at)})
	p.bytes += len(frame)
	if !p.full && p.bytes > highMark+kernelBytes {
		p.full = true // its writer is to wait
		p.from.mesh.Full(p.from.local(), p.fromConn, true)
	}
	if p.held {
		return
	}
	if w.stopped(p.from, p.to) {
		p.hold(w)
		return
	}
	p.schedule(w)
}

// delay is how long n bytes take from now on.
func (p *pipe) delay(w *World, n int) int64 {
	d := p.latency
	if j := w.cfg.Jitter; j > 0 {
		d += int64(float64(d) * float64(j) * (2*w.rng.Float64() - 1))
	}
	r := w.rule(p.from, p.to)
	d += int64(r.Delay)
	if r.Jitter > 0 {
		d += w.rng.Int64N(int64(r.Jitter))
	}
	if !p.slow && r.slows() {
		p.slow = true
		w.slow = append(w.slow, p)
	}
	bandwidth, loss := cmp.Or(r.Bandwidth, w.cfg.Bandwidth), max(r.Loss, w.cfg.Loss)
	if bandwidth > 0 {
		p.sent = max(p.sent, w.now) + int64(float64(n)/float64(bandwidth)*1e9)
		d += p.sent - w.now
	}
	for again := int64(rto); w.chance(loss) && again < int64(rtoMax); again *= 2 {
		d += again
	}
	return d
}

// schedule sees to it that somebody looks when the head arrives.
func (p *pipe) schedule(w *World) {
	if p.waiting || p.head == len(p.segments) {
		return
	}
	p.waiting = true
	e := w.queue.push(max(w.now, p.segments[p.head].at), evArrive)
	e.pipe = p
}

// hold keeps what is under way until the network is whole again.
func (p *pipe) hold(w *World) {
	p.held, p.heldAt = true, w.now
	w.held = append(w.held, p)
	w.queue.push(w.now+int64(stalledFor), evStalled).pipe = p
}

// release sends again what was held: TCP notices only when it tries again, which it does ever more rarely.
func (p *pipe) release(w *World) {
	p.held = false
	if p.dead || p.head == len(p.segments) {
		return
	}
	if !w.rule(p.from, p.to).slows() {
		p.hasten(w)
	}
	wait := min(max(w.now-p.heldAt, int64(rto)), int64(rtoMax))
	again := w.now + w.rng.Int64N(wait)
	for i := p.head; i < len(p.segments); i++ {
		p.segments[i].at = max(p.segments[i].at, again)
	}
	p.last = max(p.last, again)
	p.schedule(w)
}

// hasten lets what is in the pipe arrive sooner, if it would when sent anew.
func (p *pipe) hasten(w *World) {
	if p.dead || p.held || p.head == len(p.segments) || p.last <= w.now+2*p.latency {
		return
	}
	p.sent, p.last = w.now, w.now
	for i := p.head; i < len(p.segments); i++ {
		s := &p.segments[i]
		s.at = min(s.at, max(p.last, w.now+p.delay(w, len(s.frame))))
		p.last = s.at
	}
	p.waiting = false // the event that is in the queue comes too late
	p.schedule(w)
}

// stalled ends a connection whose bytes nobody has acknowledged for too long.
func (p *pipe) stalled(w *World) {
	if p.held && !p.dead && w.now-p.heldAt >= int64(stalledFor) {
		p.kill()
		if p.from.run == p.fromRun && p.from.alive {
			p.from.closed(p.fromConn, wire.ReasonReset)
		}
	}
}

func (p *pipe) kill() {
	p.to.w.tapDiscard(p.segments[p.head:])
	p.dead = true
	p.segments, p.head, p.bytes, p.partial = nil, 0, 0, nil
}

// arrive reads all that has crossed the network by now.
func (p *pipe) arrive(w *World) {
	p.waiting = false
	if p.dead || p.held || p.head == len(p.segments) {
		return
	}
	if w.stopped(p.from, p.to) {
		p.hold(w)
		return
	}
	h := p.to
	if h.run != p.toRun || !h.alive {
		p.kill() // nobody is there to read it; the kernel's reset comes by the other direction
		return
	}
	if h.paused {
		h.wet = append(h.wet, p)
		p.waiting = true
		return
	}
	most := p.readable(w)
	if most == 0 {
		return
	}
	read := 0
	beganInFrame := len(p.partial) > 0
	for p.head < len(p.segments) && p.segments[p.head].at <= w.now && !p.dead && read < most {
		s := p.segments[p.head]
		if len(s.frame) > most-read {
			s = segment{sent: s.sent, frame: s.frame[:most-read]}
			p.segments[p.head].frame = p.segments[p.head].frame[most-read:]
		} else {
			p.segments[p.head] = segment{}
			p.head++
		}
		read += len(s.frame)
		p.bytes -= len(s.frame)
		w.tapArrival(s.ticket, h)
		if s.end != "" {
			p.kill()
			h.closed(p.toConn, s.end)
			break
		}
		w.Counts.Bytes += uint64(len(s.frame))
		h.judge.NoteTransit(time.Duration(w.now - s.sent))
		h.receive(p, s.frame)
		if w.failure != nil {
			return
		}
	}
	if !p.dead {
		p.measure(w, read, beganInFrame)
	}
	p.carried = 0
	p.busy = read >= largeRead
	if p.head == len(p.segments) && p.segments != nil {
		w.drained = append(w.drained, p.segments[:0])
		p.segments, p.head = nil, 0
	}
	if p.full && p.bytes <= lowMark {
		p.full = false
		if p.from.run == p.fromRun && p.from.alive { // a paused writer too: it is not told again
			p.from.mesh.Full(p.from.local(), p.fromConn, false)
			p.from.perform()
		}
	}
	h.perform()
	p.schedule(w)
}

// readable is how many bytes the peer may read now. If none, the pipe waits for its line or for the brake.
func (p *pipe) readable(w *World) int {
	switch l := p.line(); {
	case p.to.storage.brakes(p):
		return 0
	case l != nil && p.carried > 0:
		return p.carried
	case l != nil && p.due(w, 1) > 0:
		p.waiting = true
		l.join(w, p)
		return 0
	case p.to.outgrowsMemory():
		return p.to.scaledRead()
	}
	return math.MaxInt
}

// burst cuts off a random part of what is under way, often in the middle of a frame: its writer died while writing.
func (p *pipe) burst(w *World) {
	n := len(p.segments) - p.head
	if n == 0 || w.rng.IntN(2) == 0 {
		return
	}
	keep := p.head + w.rng.IntN(n+1)
	if keep < len(p.segments) {
		last := &p.segments[keep]
		if m := len(last.frame); m > 0 && last.end == "" {
			last.frame = last.frame[:w.rng.IntN(m+1)]
			last.ticket = 0 // a piece is no arrival
			keep++
		}
	}
	for i := keep; i < len(p.segments); i++ {
		p.bytes -= len(p.segments[i].frame)
	}
	p.segments = p.segments[:keep]
}
