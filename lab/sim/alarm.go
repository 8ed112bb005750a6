package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// The judge of gaps: a reader that lacks nothing is told of none, where the mesh can plainly tell that.

// clockSlack is how much longer than a reader's absence a peer must have run to be plainly a witness of it.
const clockSlack = 3 * time.Second

// stay is the time that a reader spends at one peer. A doubt lasts for one stay, so each resume is judged by itself.
type stay struct {
	began time.Duration
	// unclear says that the mesh may not be able to tell what the reader missed before it came.
	unclear bool
	// unclearUntil is until when a fault makes it so.
	unclearUntil time.Duration
	// fromDisk says that the peer's disk knew the reader's position.
	fromDisk bool
	// rewound says that a gap at an earlier peer lets the reader expect all that is kept. A gap here must not excuse itself so.
	rewound bool
	// gapAt is when the reader was first told of a new gap here; negative if never.
	gapAt time.Duration
}

// stay is the present one, or the last if the reader is away.
func (r *Reader) stay() *stay { return &r.stays[len(r.stays)-1] }

// rested reports whether the mesh has been whole for so long that every peer has heard all news.
func (j *worldJudge) rested(at time.Duration) bool {
	return j.reckonedAt > 0 && at-j.reckonedAt > unrest
}

// noteLeave notes which peers must know the position that the reader takes along: its own, and those that were linked to that,
// directly or not, for long enough to hear of the reader.
func (r *Reader) noteLeave() {
	w := r.w
	r.acquainted = []wire.ID{r.at.id}
	justMended := w.judge.calm.stalled(w.Now()) > 0 && w.Now()-w.judge.lastFault < settled
	lossy := w.cfg.Loss > 0 && !w.judge.rested(w.Now())
	if w.Now()-r.stay().began < settled || w.judge.calm.active || justMended || lossy {
		return
	}
	for _, h := range r.at.judge.component(settled)[1:] {
		r.acquainted = append(r.acquainted, h.id)
	}
}

// noteResume decides whether the mesh can plainly tell what the reader missed: its peer ran all the time, or has just started
// on a sound LAN among peers that all did.
func (r *Reader) noteResume(h *Host) {
	w := r.w
	last := *r.stay()
	s := stay{began: w.Now(), fromDisk: h.judge.disk.remembers(r.acquainted), rewound: r.rewound, gapAt: -1}
	// A reader that leaves before its peer has placed its position takes the doubt along.
	s.unclear = last.unclear && r.left-last.began < unrest
	switch {
	case h.id == r.acquainted[0] || r.witness(h):
	case s.fromDisk:
		s.unclear = s.unclear || r.isAheadOf(h)
	default:
		s.unclear = s.unclear || !r.amongWitnesses(h)
		s.unclearUntil = w.Now() + unrest
	}
	r.stays = append(r.stays, s)
}

func (r *Reader) witness(h *Host) bool {
	return h.judge.begun() < r.left-clockSlack && !h.firewalled && slices.Contains(r.acquainted, h.id)
}

// amongWitnesses reports whether h must find a neighbor at once, and any that it finds is a witness.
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
	return witnesses > 0 && lan && !h.firewalled && w.judge.calm.stalled(w.Now()) == 0
}

// isAheadOf reports whether the reader has read a message that h lacks. A peer that has started since cannot tell a power cut
// from a restore of its disk from a backup then.
func (r *Reader) isAheadOf(h *Host) bool {
	keeps := h.judge.keeps()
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

// noteFault notes something that was done to the network or to a long-running peer.
func (j *worldJudge) noteFault() {
	w := j.w
	j.lastFault = w.Now()
	for _, r := range w.readers {
		if r.at != nil && w.Now() < r.stay().unclearUntil {
			r.stay().unclear = true
		}
	}
}

// noteGap is called when the reader is told of a new gap.
func (r *Reader) noteGap() {
	s := r.stay()
	if s.gapAt < 0 && !r.mayBeSuspected(s) {
		s.gapAt = r.w.Now()
	}
	r.rewound = r.rewound || len(r.stays) > 1
}

// mayBeSuspected reports whether the reader's latest gap is for the date of a message, which an outage has made uncertain.
func (r *Reader) mayBeSuspected(s *stay) bool {
	power := &r.w.judge.disks.power
	if r.sub.reader.Cause() != journal.GapClock || len(power.comebacks) == 0 {
		return false
	}
	return gapAfterSplit.grants(power.split) || gapRepeats.grants(s.rewound)
}

// FalseAlarm is a violation if a reader that lacks nothing was told of a gap, though the mesh could plainly tell; or nil.
func (w *World) FalseAlarm() *Violation {
	for _, r := range w.readers {
		for i := range r.stays {
			s := &r.stays[i]
			if i > 0 {
				w.Armed.Note("alarm", r.isClear(s, s.began))
			}
			if s.gapAt >= 0 && r.isClear(s, s.gapAt) {
				what := fmt.Sprintf("%s lacks no message, and was told of a gap at %v, though the mesh could tell", r.Name, s.gapAt)
				return &Violation{Rule: "alarm", Host: r.at, What: what}
			}
		}
	}
	return nil
}

// isClear reports whether nothing excuses a gap at some time in a stay.
func (r *Reader) isClear(s *stay, at time.Duration) bool {
	w := r.w
	switch {
	case gapWithoutWitness.grants(s.unclear) || !r.inMesh():
		return false
	case gapAtLimit.grants(w.cfg.Limits > 0 || r.full || w.judge.tableFull()): // a limit that drops evidence leaves a gap
		return false
	case gapAfterWrongClock.grants(w.judge.ages.drifted(at) > startSlack || w.judge.disks.misdating()): // the position may seem to lie in the future
		return false
	case gapAfterOutage.grants(w.judge.disks.power.suspectAt > 0 && w.judge.disks.power.suspectAt <= at && !w.judge.rested(s.began)): // a peer may declare an outage
		return false
	}
	return r.lacksNothing(s, at)
}

// lacksNothing reports whether the reader has, by now, all that a gap at some time could have meant. Where all peers have disks
// and nothing expires, that excludes the messages which a power cut took without a trace.
func (r *Reader) lacksNothing(s *stay, at time.Duration) bool {
	w := r.w
	if r.readAll(s, at) {
		return true
	}
	if !s.fromDisk || w.Now() > w.cfg.Retain/2 || w.judge.disks.apart() > patienceLeast || w.judge.disks.spoiled() {
		return false
	}
	return r.missed == 0 && len(r.due()) == 0
}

// readAll reports whether the reader has every message that it may expect, of those that were published until some time. One
// from before its start that its peer keeps is not gone.
func (r *Reader) readAll(in *stay, until time.Duration) bool {
	keeps := r.at.judge.keeps()
	for k, s := range r.w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			m := &s.Messages[i]
			expected := in.rewound || r.mayExpectFromStart(x)
			if m.At > until || r.has(k, x.seq) || !expected || r.w.judge.leftNoTrace(x) || r.toldBefore(in, m) {
				continue
			}
			if _, kept := slices.BinarySearch(keeps[s.Origin], x.seq); r.after(m) || !kept {
				return false
			}
		}
	}
	return true
}

// toldBefore reports whether the reader must have been told of a lost message at its last peer, if ever: the mesh was at rest,
// and the message had long expired. A position keeps what its reader was told. Peers may differ on whether the reader expects a
// message from before its start, so that one may be news at the next peer.
func (r *Reader) toldBefore(in *stay, m *Message) bool {
	w := r.w
	var longest time.Duration
	for _, h := range w.hosts {
		longest = max(longest, h.retain())
	}
	return r.after(m) && w.judge.rested(in.began) && in.began-m.At > 2*longest
}

// leftNoTrace reports whether a message ended with its publisher, before a frame or a disk had named it or a later one.
func (j *worldJudge) leftNoTrace(x sentMessage) bool {
	s := j.w.Ledger.Speakers[x.speaker]
	m := &s.Messages[x.seq-1]
	if s.End < 0 || x.seq <= s.named || j.w.Overflown() {
		return false
	}
	if s.Host.disk != nil {
		return !m.Acknowledged && !j.disks.spoiled() && !j.ages.mayHaveExpired(m)
	}
	return s.End-m.At < j.window()
}
