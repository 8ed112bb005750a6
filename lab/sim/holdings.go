package sim

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// The judges of "I have everything" compare a peer with what others had at an earlier time. They note each arrival themselves.

// NoteArrivals has the World note when each peer receives each message. Replay, Await, HandOver and Traffic need that. It must be
// called before any peer starts.
func (w *World) NoteArrivals() { w.judge.notesArrivals = true }

// noteArrival is called for a message that has come in a frame of some size.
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

// inOrder lists them by speaker and number.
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

// heldSince lists what the peer keeps now, and has kept since before a time.
func (j *hostJudge) heldSince(at time.Duration) holdings {
	all := j.holds()
	maps.DeleteFunc(all, func(x sentMessage, _ bool) bool {
		return max(j.begun(), j.host.w.judge.message(x).At, j.arrivals[x]) >= at
	})
	return all
}

// neighbor is the far side of a link, if that run still lives, stays, and is no guest. Otherwise it is nil.
func (j *hostJudge) neighbor(l linked) *Host {
	far := j.host.w.byID[l.id]
	if far.id != l.id || !far.longRunning() || far.stopping || far.firewalled {
		return nil
	}
	return far
}
