package sim

import (
	"time"

	"hearsay/internal/core/wire"
)

// Tap is told of everything that crosses the network. It must not call the World, and so cannot change a run.
type Tap interface {
	// Sent takes one write, or one datagram, and returns a number above 0 for it. To is 0 for a multicast. Due is when it
	// arrives if no fault holds it up. The data is good until Sent returns.
	Sent(from, to int, data []byte, now, due time.Time) (ticket uint64)
	// Arrived says that a peer has read what was sent. A multicast arrives at several.
	Arrived(ticket uint64, to int, now time.Time)
}

// SetTap has t told of what is sent from now on.
func (w *World) SetTap(t Tap) { w.tap = t }

// NextEvent is when something happens next. False says that nothing will.
func (w *World) NextEvent() (time.Duration, bool) {
	at, ok := w.queue.next()
	return time.Duration(at), ok
}

// tapWrite tells of a segment. The end of a stream is told as its reason: eof or reset.
func (w *World) tapWrite(p *pipe, frames []byte, end wire.Reason, due int64) uint64 {
	if w.tap == nil {
		return 0
	}
	if end != "" {
		frames = []byte(end)
	}
	return w.tap.Sent(p.from.Number, p.to.Number, frames, w.Time(), epoch.Add(time.Duration(due)))
}

func (w *World) tapDatagram(from *Host, to int, data []byte) uint64 {
	if w.tap == nil {
		return 0
	}
	return w.tap.Sent(from.Number, to, data, w.Time(), w.Time().Add(w.cfg.Latency.Max))
}

func (w *World) tapArrival(ticket uint64, to *Host) {
	if ticket != 0 {
		w.tap.Arrived(ticket, to.Number, w.Time())
	}
}

// tapIgnored tells of a datagram that reaches a host whose peer is not even woken for it.
func (w *World) tapIgnored(g *datagram, index int) {
	if g.ticket == 0 {
		return
	}
	if h := w.hosts[index]; h.running() && !h.down && h != g.from {
		w.tapArrival(g.ticket, h)
	}
}
