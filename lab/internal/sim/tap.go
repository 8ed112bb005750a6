package sim

import (
	"time"

	"hearsay/internal/core/wire"
)

// Tap observes everything that crosses the network. It must not call the World, so it cannot change a simulation.
type Tap interface {
	// Sent is called for each write and each datagram, and returns a positive ticket that identifies it. For a
	// multicast, to is 0. The time due is when the data arrives unless a fault delays it. The data is valid only until
	// Sent returns.
	Sent(from, to int, data []byte, now, due time.Time) (ticket uint64)
	// Arrived is called when a peer has read the data of a ticket. For a multicast, it is called for each receiver.
	Arrived(ticket uint64, to int, now time.Time)
}

// A discardTap is a Tap that is also told of the writes that a connection still holds when it ends.
type discardTap interface {
	Discarded(ticket uint64, now time.Time)
}

// SetTap makes t observe everything that is sent from now on.
func (w *World) SetTap(t Tap) { w.tap = t }

// NextEvent returns the time of the next event. It returns false if no event is scheduled.
func (w *World) NextEvent() (time.Duration, bool) {
	at, ok := w.queue.next()
	return time.Duration(at), ok
}

// tapWrite reports a TCP segment to the tap. The end of a stream is reported as the text "eof" or "reset".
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

func (w *World) tapDiscard(unread []segment) {
	tap, wanted := w.tap.(discardTap)
	if !wanted {
		return
	}
	for _, s := range unread {
		if s.ticket != 0 {
			tap.Discarded(s.ticket, w.Time())
		}
	}
}

// tapIgnored reports to the tap a datagram that reaches a host but does not wake its peer.
func (w *World) tapIgnored(g *datagram, index int) {
	if g.ticket == 0 {
		return
	}
	if h := w.hosts[index]; h.running() && !h.down && h != g.from {
		w.tapArrival(g.ticket, h)
	}
}
