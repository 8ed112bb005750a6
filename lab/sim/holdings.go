package sim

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
func (w *World) NoteArrivals() { w.judge.notesArrivals = true }

// noteArrival records that message x has arrived in a frame of the given size.
func (p *pipe) noteArrival(x sentMessage, size int) {
	h := p.to
	if !h.w.judge.notesArrivals {
		return
	}
	_, again := h.judge.arrivals[x]
	p.countTraffic(size, again || h.w.Ledger.Speakers[x.speaker].Life == h.w.Ledger.runs[h.judge.origin])
	h.judge.arrivals[x] = h.w.Now()
}

func (j *worldJudge) message(x sentMessage) *Message {
	return &j.w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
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
func (j *hostJudge) holds() holdings { return j.host.w.judge.holdingsOf(j.keeps()) }

func (j *worldJudge) holdingsOf(byOrigin map[wire.Origin][]uint64) holdings {
	all := holdings{}
	for origin, list := range byOrigin {
		k, known := j.w.Ledger.byName[origin]
		for _, seq := range list {
			if known && seq <= uint64(len(j.w.Ledger.Speakers[k].Messages)) {
				all[sentMessage{k, seq}] = true
			}
		}
	}
	return all
}

// heldSince lists the messages that the peer retains now and already had before the given time.
func (j *hostJudge) heldSince(at time.Duration) holdings {
	all := j.holds()
	maps.DeleteFunc(all, func(x sentMessage, _ bool) bool {
		return max(j.begun(), j.host.w.judge.message(x).At, j.arrivals[x]) >= at
	})
	return all
}

// neighbor returns the host at the remote end of a link. It returns nil if that peer's run has ended, or if that peer
// is stopping, a sender or a guest.
func (j *hostJudge) neighbor(l linked) *Host {
	far := j.host.w.byID[l.id]
	if far.id != l.id || !far.longRunning() || far.stopping || far.firewalled {
		return nil
	}
	return far
}
