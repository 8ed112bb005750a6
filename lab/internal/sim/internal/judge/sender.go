package judge

import (
	"fmt"
	"slices"
	"time"
)

// This file checks short-lived senders: programs that start a peer, publish one message and close the peer again.

// sending is the judge's record of a sender.
type sending struct {
	sendOnly bool // The sender behaves like `peer send --once`. Otherwise it is a Go program with an ordinary node.
	stayed   bool // The sender has an ordinary node, which ran for longRunning before it began to close.
	inReach  bool // A long-running peer was reachable when the sender started.
}

const (
	// longRunning is the time after which an ordinary node counts as a long-running peer. It has the same value as in
	// package plumtree.
	longRunning = time.Second
	// lanLatency is the highest latency at which a sender must deliver its message within the two seconds that closing
	// takes.
	lanLatency = 5 * time.Millisecond
)

// NoteSender records that the peer which starts next at the host belongs to a sender.
func (h *Host) NoteSender(sendOnly bool) {
	h.sender = &sending{sendOnly: sendOnly, inReach: h.w.inReach(h)}
}

// inReach reports whether a peer that starts at x now must immediately find a long-running peer
// that can store its messages.
func (w *World) inReach(x *Host) bool {
	if !w.Undisturbed() || w.cfg.Latency.Max > lanLatency {
		return false
	}
	found := false
	for _, h := range w.hosts {
		if !h.longRunning() {
			continue
		}
		if h.firewalled {
			return false // A sender may spend its whole closing time dialling this peer in vain.
		}
		if h.disk.outage.active {
			return false // A sender waits for this peer's disk, so an error is the right result.
		}
		named := w.cfg.Join || slices.Contains(x.options.Join, h.Number)
		found = found || named || !w.cfg.NoMulticast && h.options.Domain == x.options.Domain
	}
	return found
}

// Undisturbed reports whether the network neither loses nor delays packets, and the mesh has had time to recover from
// the last fault. The starts and stops of senders do not count as faults.
func (w *World) Undisturbed() bool {
	return w.cfg.Loss == 0 && w.cfg.Bandwidth == 0 && !w.calm.active && w.now-w.lastFault > unrest
}

// NoteClose records the result that a program gets when it closes its peer: whether it is told "sent". It checks that a
// sender with a reachable peer is told so.
func (h *Host) NoteClose(sent bool) {
	w := h.w
	w.Ledger.runs[h.origin].closedWell = sent
	if h.sender == nil {
		return
	}
	if w.armed.Note("unsent", h.sender.inReach && w.lastFault < h.begun() && !sendersFindEachOther.grants(h.sharesRing())) && !sent {
		w.violateAt(h, nil, 0, "unsent", h.Name+" gets an error, though a peer runs in its reach and nothing is wrong")
	}
}

// sharesRing reports whether this sender may have had only another short-lived sender as its neighbor, so that neither
// could reach a long-running peer. That is possible if each peer accepts only one link (Serve is 1), and two senders
// that accept links have run at the same time.
func (h *Host) sharesRing() bool {
	if h.sendOnly() || h.w.cfg.Serve != 1 {
		return false
	}
	return slices.ContainsFunc(h.w.Ledger.runs, func(run *Life) bool {
		return run.short && !run.sendOnly && run.Host != h && (run.End < 0 || run.End >= h.begun())
	})
}

// judgeCustody is called when the peer of h has ended. It checks that a short-lived sender's message is not lost
// silently. Until a long-running peer has the message, only short-lived senders hold it. If the last of them closes
// without an error, no program learns of the loss, which is a violation.
func (w *World) judgeCustody(h *Host) {
	l := &w.Ledger
	life := l.runs[h.origin]
	l.inCustody = slices.DeleteFunc(l.inCustody, func(s *Speaker) bool {
		if s.Messages[0].lodged || retentionEnds.grants(w.now-s.Messages[0].At > w.window() || w.Overflown()) {
			return true
		}
		holds := func(x *Host) bool { return len(x.kept(s)) > 0 }
		switch {
		case s.Life != life && !holds(h):
			return false
		case h.sender == nil || !life.closedWell:
			return true // The peer is long-running, or it was killed, or its program got an error.
		case lastPeerStops.grants(h.sender.stayed && !w.inReach(h)):
			return true // The sender counts as long-running, and is the last peer to stop.
		case slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.alive && !x.sendOnly() && holds(x) }):
			return false
		case s.End < 0:
			return false // The publisher is a send-only sender that has not got its result yet.
		}
		w.violateAt(h, s, 1, "vanished", fmt.Sprintf(`%s was told "sent", and %s, the last that had its message, closes without an error`, s.name, h.Name))
		return true
	})
}
