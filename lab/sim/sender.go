package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// Sender is a short-lived program that starts a peer, publishes one message and closes the peer again.
type Sender struct {
	// SendOnly makes the sender behave like `peer send --once`. Otherwise the sender is a Go program with an ordinary
	// node.
	SendOnly bool
	// Wait is the timeout for getting a link. After publishing, a SendOnly sender waits up to Wait again for a
	// long-running peer to have its message. If Wait is 0, the sender publishes and closes immediately.
	Wait time.Duration
	Text []byte
}

// sending is the state of a running Sender.
type sending struct {
	Sender
	waiting bool // The sender waits for a link.
	stayed  bool // The sender has an ordinary node, which ran for longRunning before it began to close.
	inReach bool // A long-running peer was reachable when the sender started.
}

const (
	// longRunning is the time after which an ordinary node counts as a long-running peer. It has the same value as in
	// package plumtree.
	longRunning = time.Second
	// lanLatency is the highest latency at which a sender must deliver its message within the two seconds that closing
	// takes.
	lanLatency = 5 * time.Millisecond
)

// RunSender starts a sender on a separate machine next to h. That machine has the multicast domain, join list and wall
// clock of h, and suffers every network fault of h. The peer of h need not be running.
func (h *Host) RunSender(s Sender) {
	w := h.w
	x := h.spare()
	x.sender = &sending{Sender: s, waiting: true}
	x.sender.inReach = w.judge.inReach(x)
	x.clockError = h.clockError
	x.Name = fmt.Sprintf("job-%d", w.senders+1)
	if s.SendOnly {
		x.Name = fmt.Sprintf("once-%d", w.senders+1)
	}
	w.senders++
	x.Start()
	if s.Wait == 0 {
		x.sender.waiting = false
		x.publishAndClose()
		return
	}
	x.after(s.Wait, func() {
		if x.sender.waiting {
			x.Stop()
		}
	})
}

// spare returns a machine next to h on which no sender runs. It adds one if necessary.
func (h *Host) spare() *Host {
	w := h.w
	if i := slices.IndexFunc(h.beside, func(x *Host) bool { return !x.alive }); i >= 0 {
		return h.beside[i]
	}
	for {
		x := w.Add(Options{Join: h.options.Join})
		if w.sameDomain(x, h) { // The hosts that were added in other domains stay unused.
			x.site = h
			h.beside = append(h.beside, x)
			return x
		}
	}
}

func (w *World) sameDomain(a, b *Host) bool { return (a.Number-b.Number)%w.cfg.Domains == 0 }

// after calls f after the delay d, unless the peer's current run has ended by then.
func (h *Host) after(d time.Duration, f func()) {
	run := h.run
	h.w.After(d, func() {
		if h.run == run && h.alive {
			f()
		}
	})
}

// goOn makes a waiting sender publish once it has a link.
func (h *Host) goOn() {
	if s := h.sender; s != nil && !h.stopping && s.waiting && len(h.links) > 0 {
		s.waiting = false
		h.after(0, h.publishAndClose)
	}
}

func (h *Host) publishAndClose() {
	s := h.sender
	if _, err := h.Publish(s.Text); err != nil {
		h.after(outbox.RetryEvery, h.publishAndClose)
		return
	}
	if !s.SendOnly || s.Wait == 0 {
		h.Stop()
		return
	}
	h.after(s.Wait, h.Stop)
	h.publisher.out.box.Flush(h.local(), &answer{h, func(error) { h.after(0, h.Stop) }})
	h.perform()
}

// Sending reports whether a sender runs.
func (w *World) Sending() bool {
	return slices.ContainsFunc(w.hosts, func(h *Host) bool { return h.alive && h.sender != nil })
}

func (h *Host) sendOnly() bool { return h.sender != nil && h.sender.SendOnly }

// longRunning reports whether the host's peer is alive and is not a sender.
func (h *Host) longRunning() bool { return h.alive && h.sender == nil }

// inReach reports whether a peer that starts at x now must immediately find a long-running peer.
func (j *worldJudge) inReach(x *Host) bool {
	w := j.w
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
		named := w.cfg.Join || slices.Contains(x.options.Join, h.Number)
		found = found || named || !w.cfg.NoMulticast && w.sameDomain(h, x)
	}
	return found
}

// Undisturbed reports whether the network neither loses nor delays packets, and the mesh has had time to recover from
// the last fault. The starts and stops of senders do not count as faults.
func (w *World) Undisturbed() bool {
	return w.cfg.Loss == 0 && w.cfg.Bandwidth == 0 && !w.judge.calm.active && w.Now()-w.judge.lastFault > unrest
}

// judgeClose records the result that a program gets when it closes its peer. It checks that a sender with a reachable
// peer is told "sent".
func (j *hostJudge) judgeClose() {
	h := j.host
	w := h.w
	life := w.Ledger.runs[j.origin]
	life.closedWell = h.publisher.out.box.Unsent() == 0
	if h.sender == nil {
		return
	}
	life.closedWell = life.closedWell && life.speaker >= 0 // A sender that found no peer has failed too.
	sent := life.closedWell
	if len(w.watch) > 0 {
		w.observe(h, &Observation{Told: toldSender[sent]})
	}
	if w.Armed.Note("unsent", h.sender.inReach && w.judge.lastFault < j.begun() && !sendersFindEachOther.grants(j.sharesRing())) && !sent {
		w.judge.violateAt(h, nil, 0, "unsent", h.Name+" gets an error, though a peer runs in its reach and nothing is wrong")
	}
}

// sharesRing reports whether this sender may have had only another short-lived sender as its neighbor, so that neither
// could reach a long-running peer. That is possible if each peer accepts only one link (Serve is 1), and two senders
// that accept links have run at the same time.
func (j *hostJudge) sharesRing() bool {
	h := j.host
	if h.sendOnly() || h.w.cfg.Serve != 1 {
		return false
	}
	return slices.ContainsFunc(h.w.Ledger.runs, func(run *Life) bool {
		return run.short && !run.sendOnly && run.Host != h && (run.End < 0 || run.End >= j.begun())
	})
}

var toldSender = map[bool]string{true: `closes, and is told "sent"`, false: "closes, and gets an error"}

// judgeCustody is called when the peer of h has ended. It checks that a short-lived sender's message is not lost
// silently. Until a long-running peer has the message, only short-lived senders hold it. If the last of them closes
// without an error, no program learns of the loss, which is a violation.
func (j *worldJudge) judgeCustody(h *Host) {
	w := j.w
	l := &w.Ledger
	life := l.runs[h.judge.origin]
	l.inCustody = slices.DeleteFunc(l.inCustody, func(s *Speaker) bool {
		if s.Messages[0].lodged || retentionEnds.grants(w.Now()-s.Messages[0].At > j.window() || w.Overflown()) {
			return true
		}
		holds := func(x *Host) bool { return len(x.judge.kept(s)) > 0 }
		switch {
		case s.Life != life && !holds(h):
			return false
		case h.sender == nil || !life.closedWell:
			return true // The peer is long-running, or it was killed, or its program got an error.
		case lastPeerStops.grants(h.sender.stayed && !j.inReach(h)):
			return true // The sender counts as long-running, and is the last peer to stop.
		case slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.alive && !x.sendOnly() && holds(x) }):
			return false
		case s.End < 0:
			return false // The publisher is a send-only sender that has not got its result yet.
		}
		j.violateAt(h, s, 1, "vanished", fmt.Sprintf(`%s was told "sent", and %s, the last that had its message, closes without an error`, s.name, h.Name))
		return true
	})
}
