package judge

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// This file checks for false gaps. A gap is a notice to a reader that an unknown number of messages may be lost. A
// reader that has missed nothing must not get a gap if the peers have enough information to know that nothing was lost.

// clockSlack is how long before a reader's departure a peer must have started to count as a witness. A witness is a
// peer that ran during the reader's whole absence.
const clockSlack = 3 * time.Second

// tableAbsences is for how many publishers a peer remembers that their last message is gone.
const tableAbsences = 512

// tableClocks is how many clocks of positions a peer remembers.
const tableClocks = 64

// stay is the period from a reader's connection to one peer until it disconnects. The checker decides separately for
// each stay whether a gap (a notice of possible message loss) is allowed.
type stay struct {
	began time.Duration
	// unclear is true if the peers may be unable to determine what the reader missed before this stay.
	unclear bool
	// unclearUntil is a deadline. If a fault occurs before it, noteFault sets the field unclear.
	unclearUntil time.Duration
	// fromDisk is true if the peer's data folder must have enough information to interpret the reader's saved position.
	fromDisk bool
	// startLost is true if fromDisk is false, and all peers were down at once after the reader left its previous peer.
	startLost bool
	// rewound is true if the reader got a gap (a notice of possible loss) after resuming at an earlier peer. Such a gap
	// moves the reader's start back, so the reader expects all retained messages. A gap during this stay does not set
	// the field. Otherwise the older messages would count as missing, and would justify that same gap.
	rewound bool
	// warned is true if the reader got a new gap during this stay.
	warned bool
	// gapAt is when the reader first got a new gap during this stay that may be false. It is negative if there was none.
	gapAt time.Duration
}

// stay returns the reader's current stay, or its last stay if the reader is disconnected.
func (r *Reader) stay() *stay { return &r.stays[len(r.stays)-1] }

// rested reports whether, at the given time, the mesh has been healed long enough for every peer to be up to date.
func (w *World) rested(at time.Duration) bool {
	return w.reckonedAt > 0 && at-w.reckonedAt > unrest
}

// noteLeave records which peers must know the position of a reader that disconnects. These are the reader's own peer,
// and the peers that were connected to that peer, directly or indirectly, long enough to learn of the reader.
func (r *Reader) noteLeave() {
	w := r.w
	r.acquainted = []wire.ID{r.at.id}
	justMended := w.calm.stalled(w.now) > 0 && w.now-w.lastFault < settled
	lossy := w.cfg.Loss > 0 && !w.rested(w.now)
	if w.now-r.stay().began < settled || w.calm.active || justMended || lossy {
		return
	}
	for _, h := range r.at.component(settled)[1:] {
		r.acquainted = append(r.acquainted, h.id)
	}
}

// noteResume begins a stay at h, and decides whether the peers can determine what the reader missed. They can if h ran
// during the reader's whole absence. They also can if h has just started on a healthy LAN where all other peers did.
func (r *Reader) noteResume(h *Host) {
	w := r.w
	last := *r.stay()
	s := stay{began: w.now, fromDisk: h.disk.remembers(r.acquainted), rewound: r.rewound, gapAt: -1}
	// A peer may need the time unrest to work out what the reader missed. If the reader left its previous peer sooner,
	// the uncertainty carries over to the new peer.
	s.unclear = last.unclear && r.left-last.began < unrest
	switch {
	case h.id == r.acquainted[0] || r.witness(h):
	case s.fromDisk:
		s.unclear = s.unclear || r.isAheadOf(h)
	default:
		s.unclear = s.unclear || !r.amongWitnesses(h)
		s.unclearUntil = w.now + unrest
		outlived := slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.alive && x.begun() <= r.left })
		s.startLost = w.allDownAt > r.left && !outlived
	}
	r.stays = append(r.stays, s)
}

func (r *Reader) witness(h *Host) bool {
	return h.begun() < r.left-clockSlack && !h.firewalled && slices.Contains(r.acquainted, h.id)
}

// amongWitnesses reports whether h is certain to find a neighbor immediately, and every other running peer is a
// witness. A witness is a peer that ran for the whole time that the reader was disconnected.
func (r *Reader) amongWitnesses(h *Host) bool {
	w := r.w
	witnesses := 0
	for _, x := range w.hosts {
		if x == h || !x.alive {
			continue
		}
		if x.sender != nil || x.stopping || !r.witness(x) {
			return false
		}
		witnesses++
	}
	lan := w.cfg.Loss == 0 && w.cfg.Bandwidth == 0 && w.cfg.Latency.Max <= lanLatency && !w.cfg.NoMulticast && w.cfg.Domains == 1
	return witnesses > 0 && lan && !h.firewalled && w.calm.stalled(w.now) == 0
}

// isAheadOf reports whether the reader has read a later message of some publisher than h retains. A restarted peer that
// sees such a reader cannot tell whether a power cut destroyed its last writes, or its disk was restored from an old
// backup.
func (r *Reader) isAheadOf(h *Host) bool {
	keeps := h.keeps()
	for k, s := range r.w.Ledger.Speakers {
		last := r.hadOf(k)
		if k < len(r.heard) {
			last = max(last, r.heard[k].last)
		}
		kept := keeps[s.Origin]
		if last > 0 && (len(kept) == 0 || kept[len(kept)-1] < last) {
			return true
		}
	}
	return false
}

// noteFault records a fault that has hit the network or a long-running peer.
func (w *World) noteFault() {
	w.lastFault = w.now
	for _, r := range w.readers {
		if r.at != nil && w.now < r.stay().unclearUntil {
			r.stay().unclear = true
		}
	}
}

// noteGap records that the reader has got a new gap.
func (r *Reader) noteGap(cause journal.GapCause) {
	s := r.stay()
	s.warned = true
	if s.gapAt < 0 && !r.mayBeSuspected(s, cause) && !r.isBehindWatermark(s, cause) && !r.mayHaveLostClock(cause) {
		s.gapAt = r.w.now
	}
	r.rewound = r.rewound || len(r.stays) > 1
}

// mayBeSuspected reports whether the reader's latest gap (a notice of possible loss) is allowed although nothing may be
// lost. Peers cannot measure how long they were down. After a restart, they may therefore be unable to tell whether a
// stored message was published before or after the reader started.
func (r *Reader) mayBeSuspected(s *stay, cause journal.GapCause) bool {
	power := &r.w.disks.power
	if cause != journal.GapClock || len(power.comebacks) == 0 {
		return false
	}
	return gapAfterSplit.grants(power.split) || gapRepeats.grants(s.rewound)
}

// mayHaveLostClock reports whether the reader's latest gap is allowed because its peer's table of clocks has overflowed.
// Peers that start within the network's latency of each other keep different clocks, and each restart from a disk adds one.
func (r *Reader) mayHaveLostClock(cause journal.GapCause) bool {
	if cause != journal.GapUnknown || len(r.w.disks.power.comebacks) < tableClocks {
		return false
	}
	return gapAtLimit.grants(r.at.peer.Limits()["clocks"] > 0)
}

// noteLacks records the publisher of a note that says that a message has not arrived. It ignores other notes.
func (w *World) noteLacks(note wire.Note) {
	if note.Kind != wire.NoteLacks {
		return
	}
	if w.lacked == nil {
		w.lacked = map[uint64]bool{}
	}
	w.lacked[note.Subject] = true
}

// isBehindWatermark reports whether the reader's latest gap is allowed because a scaled table of absences has no room for
// all publishers whose messages have expired since the reader's start. A peer then has only a time in place of the
// oldest ones, and cannot tell whether the reader has read them. Peers pass that time on, so the peer with the shortest
// retention decides. The table of messages that peers still lack has the same size, and the same effect.
//
// A table of the real size gets no such allowance. It has room for more publishers than a position can list.
func (r *Reader) isBehindWatermark(in *stay, cause journal.GapCause) bool {
	w := r.w
	if w.cfg.Scale == 0 || cause != journal.GapGone {
		return false
	}
	publishers := 0
	for k, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			expected := in.rewound || r.mayExpectFromStart(sentMessage{k, uint64(i + 1)})
			if expected && w.mayHaveExpiredAnywhere(&s.Messages[i]) {
				publishers++
				break
			}
		}
	}
	return gapAtLimit.grants(max(publishers, len(w.lacked)) > tableAbsences/w.cfg.Scale)
}

// mayHaveExpiredAnywhere is like ageJudge.mayHaveExpired, but includes the peers that have run with a shorter retention.
func (w *World) mayHaveExpiredAnywhere(m *Message) bool {
	expiredAt := func(h *Host) bool { return h.run > 0 && w.now-m.At > h.window() }
	return w.ages.mayHaveExpired(m) || slices.ContainsFunc(w.lesser, expiredAt)
}

// FalseAlarm returns a violation if a reader got a gap although it missed nothing and the peers could know that.
// Otherwise it returns nil.
func (w *World) FalseAlarm() *Violation {
	for _, r := range w.readers {
		for i := range r.stays {
			s := &r.stays[i]
			if i > 0 {
				w.armed.Note("alarm", r.isClear(s, s.began))
			}
			if s.gapAt >= 0 && r.isClear(s, s.gapAt) {
				what := fmt.Sprintf("%s was notified of a gap at %v, although it missed no message and the peers could know that", r.name, s.gapAt)
				return &Violation{Rule: "alarm", Host: r.at, What: what}
			}
		}
	}
	return nil
}

// isClear reports whether it would be a violation to notify the reader of a possible loss (a gap) at the given time
// during s. That is the case if the reader lacks no message, and no documented exception applies.
func (r *Reader) isClear(s *stay, at time.Duration) bool {
	w := r.w
	switch {
	case gapWithoutWitness.grants(s.unclear) || !r.inMesh():
		return false
	// A peer that has reached a size limit drops its records of losses, and must then assume a loss.
	case gapAtLimit.grants(w.cfg.Limits > 0 || r.full || w.tableFull()):
		return false
	// With a wrong clock, the reader's saved position may seem to come from the future.
	case gapAfterWrongClock.grants(w.ages.drifted(at) > startSlack || w.disks.misdating()):
		return false
	// A peer that restarts with a possibly incomplete data folder may warn readers that messages were lost.
	case gapAfterOutage.grants(w.disks.power.suspectAt > 0 && w.disks.power.suspectAt <= at && !w.rested(s.began)):
		return false
	}
	return r.lacksNothing(s, at)
}

// lacksNothing reports whether the reader has every message that a loss notice (a gap) at the given time could refer
// to. One kind of missing message is ignored: a message that a power cut destroyed before any other peer or disk
// learned of it. This exception applies only if all peers have disks and no message has expired.
func (r *Reader) lacksNothing(s *stay, at time.Duration) bool {
	w := r.w
	if r.readAll(s, at) {
		return true
	}
	if !s.fromDisk || w.now > w.cfg.Retain/2 || w.disks.apart() > patienceLeast || w.disks.spoiled() {
		return false
	}
	return r.missed == 0 && len(r.due()) == 0
}

// readAll reports whether the reader has every expected message that was published up to the given time. A message from
// before the reader's start does not count as lost while the reader's peer retains it.
func (r *Reader) readAll(in *stay, until time.Duration) bool {
	keeps := r.at.keeps()
	for k, s := range r.w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			m := &s.Messages[i]
			expected := in.rewound || r.mayExpectFromStart(x)
			if m.At > until || r.has(k, x.seq) || !expected || r.w.leftNoTrace(x) || r.toldBefore(in, m) {
				continue
			}
			if _, kept := slices.BinarySearch(keeps[s.Origin], x.seq); r.after(m) || !kept {
				return false
			}
		}
	}
	return true
}

// toldBefore reports whether the reader's previous peer, and not its current one, was responsible for reporting the
// loss of m. That is the case if the mesh was stable and m had expired long before the reader resumed. The reader's
// saved position lists the reported losses, so the current peer must not report them again.
//
// The result is false for a message from before the reader's start. Peers may disagree on whether the reader expects
// such a message, so the current peer may be the first to report it.
func (r *Reader) toldBefore(in *stay, m *Message) bool {
	w := r.w
	var longest time.Duration
	for _, h := range w.hosts {
		longest = max(longest, h.retain())
	}
	// After an outage, a peer may take m for younger than it is. For that peer, m has not expired yet.
	leastAge := in.began - w.ages.youngest(m)
	return r.after(m) && w.rested(in.began) && leastAge > 2*longest
}

// leftNoTrace reports whether a message was lost with its publisher, before any frame or disk had mentioned that
// message or a later one.
func (w *World) leftNoTrace(x sentMessage) bool {
	s := w.Ledger.Speakers[x.speaker]
	m := &s.Messages[x.seq-1]
	if s.End < 0 || x.seq <= s.named || w.Overflown() {
		return false
	}
	if s.Host.folder != nil {
		return !m.Acknowledged && !w.disks.spoiled() && !w.ages.mayHaveExpired(m)
	}
	return s.End-m.At < w.window()
}
