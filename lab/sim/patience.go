package sim

import (
	"fmt"
	"slices"
)

// When a peer may give up on a message that it should keep, and that another peer still has.

// mayGiveUp reports whether the peer may tell its readers now that a message is gone, because of other peers' limits or of
// a disk. Beside neighbors that keep less it must wait for one that has the message. While its disk takes nothing, it must wait for that.
func (j *hostJudge) mayGiveUp(x sentMessage, holds func(*Host) holdings) bool {
	w := j.host.w
	m := w.judge.message(x)
	if retentionEnds.grants(j.drops(m)) || j.disk.outwaitedDisk() || j.disk.returnedTooLate(x) {
		return true
	}
	if !w.judge.beyondSome(m) && !w.judge.disks.mayLeaveUnsaved() {
		return false
	}
	if neighborsKeepLess.grants(!w.judge.anyLiving(func(other *Host) bool { return !other.judge.drops(m) && holds(other)[x] })) {
		return true
	}
	// A neighbor that should keep the message, and lacks it, may have waited in the peer's place.
	waitedSince := max(m.At, j.begun())
	offered := false
	for _, l := range j.host.links {
		far := j.neighbor(l)
		switch {
		case far == nil || far.judge.drops(m):
		case !holds(far)[x]:
			waitedSince = min(waitedSince, max(m.At, far.judge.begun()))
		case w.Now()-max(l.since, far.judge.arrivals[x], w.judge.lastFault) > unrest && !w.judge.calm.active:
			offered = true
		}
	}
	return neighborsKeepLess.grants(w.Now()-waitedSince > patienceLeast && !offered)
}

// outwaitedDisk reports whether the peer's disk has taken nothing for as long as readers wait for it.
func (j *hostDiskJudge) outwaitedDisk() bool {
	h := j.host
	return diskStaysFull.grants(h.disk != nil && h.outgrowsMemory() && h.disk.outage.lasted(h.w.Now()) > patienceLeast)
}

// mayLeaveUnsaved reports whether a peer may have lost messages from its memory while its disk took nothing.
func (j *diskJudge) mayLeaveUnsaved() bool {
	w := j.w
	return w.cfg.Memory > 0 && slices.ContainsFunc(w.hosts, func(h *Host) bool {
		return diskStaysFull.grants(h.disk != nil && h.disk.outage.lasted(w.Now()) > 0)
	})
}

// judgePassed is called when a reader goes on without some messages of a speaker. Its peer must not have given up too soon.
func (r *Reader) judgePassed(speaker int, passed gap) {
	w := r.w
	if len(w.judge.lesser) == 0 || r.full || r.at.firewalled || diskFails.grants(w.judge.disks.spoiled()) || w.cfg.Limits > 0 {
		return
	}
	holds := cachedHolds()
	for seq := passed.first; seq <= passed.last; seq++ {
		x := sentMessage{speaker, seq}
		m := w.judge.message(x)
		if !r.after(m) || !w.judge.beyondSome(m) || r.passable[x] && r.stay().began > r.countedAt || w.Now()-m.At > r.at.judge.window() {
			continue
		}
		if w.judge.ages.mayExpireEarly(x) || r.hasGapForClock(x) {
			continue
		}
		if w.Armed.Note("hasty", true) && !r.at.judge.mayGiveUp(x, holds) {
			what := fmt.Sprintf("goes on without %s, which a peer with a larger log has", w.judge.nameOfMessage(x))
			r.violate(r.at, w.Ledger.Speakers[speaker], seq, "hasty", what)
			return
		}
	}
}
