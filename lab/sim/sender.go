package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// Sender is a short-lived program that starts a peer, publishes one message and closes the peer again.
type Sender struct {
	// SendOnly makes it `peer send --once`. Otherwise it is a Go program with an ordinary node.
	SendOnly bool
	// Wait is how long it waits for a link before it gives up. One that is SendOnly then waits as long again, until a
	// long-running peer has its message. With 0 it publishes and closes at once.
	Wait time.Duration
	Text []byte
}

// sending is how far a Sender has come.
type sending struct {
	Sender
	waiting bool // for a link
	stayed  bool // it is ordinary, and ran for longRunning before it began to close
	inReach bool // of a long-running peer, when it started
}

const (
	// longRunning is package plumtree's: after so long an ordinary node counts as a peer that stays.
	longRunning = time.Second
	// lanLatency is the longest latency at which a sender must get through in the two seconds that closing takes.
	lanLatency = 5 * time.Millisecond
)

// RunSender starts a sender on a machine of its own beside h: it has h's multicast domain, join list and wall clock, and every
// network fault of h is its fault too. The peer of h need not run.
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

// spare is a machine beside h on which no sender runs.
func (h *Host) spare() *Host {
	w := h.w
	if i := slices.IndexFunc(h.beside, func(x *Host) bool { return !x.alive }); i >= 0 {
		return h.beside[i]
	}
	for {
		x := w.Add(Options{Join: h.options.Join})
		if w.sameDomain(x, h) { // the others stay empty
			x.site = h
			h.beside = append(h.beside, x)
			return x
		}
	}
}

func (w *World) sameDomain(a, b *Host) bool { return (a.Number-b.Number)%w.cfg.Domains == 0 }

// after calls f when d has passed, if this run of the peer lives that long.
func (h *Host) after(d time.Duration, f func()) {
	run := h.run
	h.w.After(d, func() {
		if h.run == run && h.alive {
			f()
		}
	})
}

// goOn ends a sender's wait once it has a link.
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

// longRunning reports whether the host has a peer that runs and is no sender.
func (h *Host) longRunning() bool { return h.alive && h.sender == nil }

// inReach reports whether a peer that starts at x now must find a long-running one at once.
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
			return false // a sender may dial it in vain, for as long as closing takes
		}
		named := w.cfg.Join || slices.Contains(x.options.Join, h.Number)
		found = found || named || !w.cfg.NoMulticast && w.sameDomain(h, x)
	}
	return found
}

// Undisturbed reports whether no packet is lost or held back, and the last fault is so long ago that it has been mended.
// Senders that come and go are no faults.
func (w *World) Undisturbed() bool {
	return w.cfg.Loss == 0 && w.cfg.Bandwidth == 0 && !w.judge.calm.active && w.Now()-w.judge.lastFault > unrest
}

// judgeClose notes what a program is told when it has closed its peer. A sender with a peer in reach must be told "sent".
func (j *hostJudge) judgeClose() {
	h := j.host
	w := h.w
	life := w.Ledger.runs[j.origin]
	life.closedWell = h.publisher.out.box.Unsent() == 0
	if h.sender == nil {
		return
	}
	life.closedWell = life.closedWell && life.speaker >= 0 // one that found no peer has failed, too
	sent := life.closedWell
	if len(w.watch) > 0 {
		w.observe(h, &Observation{Told: toldSender[sent]})
	}
	if w.Armed.Note("unsent", h.sender.inReach && w.judge.lastFault < j.begun() && !sendersFindEachOther.grants(j.sharesRing())) && !sent {
		w.judge.violateAt(h, nil, 0, "unsent", h.Name+" gets an error, though a peer runs in its reach and nothing is wrong")
	}
}

// sharesRing reports whether a sender takes links where peers serve only one, and another such has run meanwhile. The two may be each
// other's only neighbors.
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

// judgeCustody is called when a run has ended. A sender's message is in the custody of senders until a long-running peer has
// it. If the last one that holds it closes without an error, the message has vanished and nobody knows.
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
			return true // it is long-running, was killed, or its program knows
		case lastPeerStops.grants(h.sender.stayed && !j.inReach(h)):
			return true // it counts as long-running, and is the last peer to stop
		case slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.alive && !x.sendOnly() && holds(x) }):
			return false
		case s.End < 0:
			return false // a send-only sender, which is yet to be told
		}
		j.violateAt(h, s, 1, "vanished", fmt.Sprintf(`%s was told "sent", and %s, the last that had its message, closes without an error`, s.name, h.Name))
		return true
	})
}
