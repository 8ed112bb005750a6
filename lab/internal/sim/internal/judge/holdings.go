package judge

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Some checks verify a peer's claim to have all messages. They compare the peer with what other peers had at an earlier
// time. For that, the judge records the arrival of each message.

// NoteArrivals makes the World record when each peer receives each message. Replay, Await, HandOver and Traffic need
// that record. NoteArrivals must be called before any peer starts.
func (w *World) NoteArrivals() { w.notesArrivals = true }

// noteArrival records that message x has arrived, and reports whether this run already had it.
func (h *Host) noteArrival(x sentMessage) (again bool) {
	_, again = h.arrivals[x]
	h.arrivals[x] = h.w.now
	return again || h.w.Ledger.Speakers[x.speaker].Life == h.w.Ledger.runs[h.origin]
}

// NoteTransit records the network delay of data that the peer has read from a connection.
func (h *Host) NoteTransit(delay time.Duration) { h.longestTransit = max(h.longestTransit, delay) }

func (w *World) message(x sentMessage) *Message {
	return &w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
}

// holdings is a set of messages.
type holdings map[sentMessage]bool

// inOrder lists the messages, sorted by publisher and sequence number.
func (s holdings) inOrder() []sentMessage {
	return slices.SortedFunc(maps.Keys(s), func(a, b sentMessage) int {
		if a.speaker != b.speaker {
			return a.speaker - b.speaker
		}
		return int(a.seq) - int(b.seq)
	})
}

// holds lists what the peer keeps, in memory or on its disk.
func (h *Host) holds() holdings { return h.w.holdingsOf(h.keeps()) }

func (w *World) holdingsOf(byOrigin map[wire.Origin][]uint64) holdings {
	all := holdings{}
	for origin, list := range byOrigin {
		k, known := w.Ledger.byName[origin]
		for _, seq := range list {
			if known && seq <= uint64(len(w.Ledger.Speakers[k].Messages)) {
				all[sentMessage{k, seq}] = true
			}
		}
	}
	return all
}

// heldSince lists the messages that the peer retains now and already had before the given time.
func (h *Host) heldSince(at time.Duration) holdings {
	all := h.holds()
	maps.DeleteFunc(all, func(x sentMessage, _ bool) bool {
		return max(h.begun(), h.w.message(x).At, h.arrivals[x]) >= at
	})
	return all
}

// neighbor returns the host at the remote end of a link. It returns nil if that peer's run has ended, or if that peer
// is stopping, a sender or a guest.
func (h *Host) neighbor(l linked) *Host {
	far := h.w.byID[l.id]
	if far.id != l.id || !far.longRunning() || far.stopping || far.firewalled {
		return nil
	}
	return far
}
