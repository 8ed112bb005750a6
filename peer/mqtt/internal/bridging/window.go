package bridging

import (
	"slices"

	"hearsay/peer/mqtt/internal/packet"
)

// MaxWindow is how many messages may be on their way across a bridge in one direction: 12,800 a second at a round trip of 80 ms.
// The others wait in the log.
const MaxWindow = 1024

// LastID is the highest packet ID of a message. The others are for subscribing.
const LastID = 1 << 15

// Window holds messages in order, from when a bridge takes them until the far end has answered. It outlasts connections. The zero
// value is empty.
type Window[M any] struct {
	flights  []flight[M]
	unsent   int // the index of the first that this connection has not dealt with
	awaited  int // how many answers this connection expects
	limit    int // of those
	lastID   uint16
	suspects int // how many of the first flights go one by one, since the far end has hung up over one of them
	closes   int // how many connections in a row the far end has closed without a reason, and without an answer
}

type flight[M any] struct {
	message M
	id      uint16 // 0 unless it awaits an answer on this connection
	done    bool
}

// Add appends a message.
func (w *Window[M]) Add(m M) { w.flights = append(w.flights, flight[M]{message: m}) }

// Len is how many messages it holds.
func (w *Window[M]) Len() int { return len(w.flights) }

// At returns one of them. The first is the oldest.
func (w *Window[M]) At(i int) *M { return &w.flights[i].message }

// Connect begins a connection whose far end takes so many messages at once. All that are not done are sent again.
func (w *Window[M]) Connect(limit int) {
	w.limit = min(limit, MaxWindow)
	w.unsent = 0
	w.awaited = 0
	for i := range w.flights {
		w.flights[i].id = 0
	}
}

// Next returns the message that may be sent now, with a packet ID for it, or nil. The caller then calls Sent.
func (w *Window[M]) Next() (m *M, id uint16) {
	for w.unsent < len(w.flights) && w.flights[w.unsent].done {
		w.unsent++
	}
	if w.unsent == len(w.flights) || w.awaited >= w.limit || w.suspects > 0 && w.awaited > 0 {
		return nil, 0
	}
	w.lastID = w.lastID%LastID + 1
	return w.At(w.unsent), w.lastID
}

// Sent notes whether the message of Next awaits an answer. Otherwise it is done: it was sent at QoS 0, or passed over.
func (w *Window[M]) Sent(awaitsAnswer bool) {
	f := &w.flights[w.unsent]
	w.unsent++
	f.done = !awaitsAnswer
	if awaitsAnswer {
		f.id = w.lastID
		w.awaited++
	}
}

// Awaiting returns the message that awaits an answer under a packet ID, or nil.
func (w *Window[M]) Awaiting(id uint16) *M {
	if i := w.index(id); i >= 0 {
		return w.At(i)
	}
	return nil
}

func (w *Window[M]) index(id uint16) int {
	return slices.IndexFunc(w.flights[:w.unsent], func(f flight[M]) bool { return f.id == id })
}

// Answered notes that the far end has taken the message of Awaiting, or has refused it for good.
func (w *Window[M]) Answered(id uint16) {
	f := &w.flights[w.index(id)]
	f.id = 0
	f.done = true
	w.awaited--
	w.closes = 0
}

// HungUp takes the reason of the far end's DISCONNECT. If that blames a message, it does not say which. So those that were sent go
// again one by one. One over which the far end then hangs up again is done, and is returned.
func (w *Window[M]) HungUp(reason packet.Reason) (refused *M) {
	i := slices.IndexFunc(w.flights, func(f flight[M]) bool { return f.id != 0 })
	switch {
	case i < 0 || !BlamesMessage(reason):
		return nil
	case w.suspects == 0:
		w.suspects = w.unsent
		return nil
	}
	w.suspects = 0
	w.Answered(w.flights[i].id)
	return w.At(i)
}

// closesToBlame is how many connections in a row a far end must close over one message, if it gives no reason. A broken line also
// ends a connection without one, but not so often at the same message right after a handshake.
const closesToBlame = 5

// Closed is HungUp for a far end that has closed the connection without a DISCONNECT, as MQTT allows.
func (w *Window[M]) Closed() (refused *M) {
	if w.awaited == 0 {
		return nil
	}
	w.closes++
	if w.suspects > 0 && w.closes < closesToBlame {
		return nil
	}
	return w.HungUp(packet.ProtocolError)
}

// Take removes the oldest message if that is done, and reports whether it was.
func (w *Window[M]) Take() (m M, ok bool) {
	if len(w.flights) == 0 || !w.flights[0].done {
		return m, false
	}
	m = w.flights[0].message
	w.flights[0] = flight[M]{}
	w.flights = w.flights[1:]
	w.unsent = max(w.unsent-1, 0)
	w.suspects = max(w.suspects-1, 0)
	return m, true
}
