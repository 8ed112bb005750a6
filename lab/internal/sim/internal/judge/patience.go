package judge

import (
	"fmt"
	"slices"
)

// This file decides when a peer may skip a message that it should retain and that another peer still has.

// mayGiveUp reports whether the peer may now report x to its readers as lost, because of other peers' limits or because
// of a disk. If its neighbors retain less, the peer must first wait for a neighbor that has x. If its disk accepts no
// writes, the peer must first wait for the disk.
func (h *Host) mayGiveUp(x sentMessage, holds func(*Host) holdings) bool {
	w := h.w
	m := w.message(x)
	if retentionEnds.grants(h.drops(m)) || h.disk.outwaitedDisk() || h.disk.returnedTooLate(x) {
		return true
	}
	if !w.beyondSome(m) && !w.disks.mayLeaveUnsaved() {
		return false
	}
	if neighborsKeepLess.grants(!w.anyLiving(func(other *Host) bool { return !other.drops(m) && holds(other)[x] })) {
		return true
	}
	// If a neighbor should retain the message but lacks it, that neighbor has been waiting for it too. The timeout may
	// then count from when the neighbor began to wait.
	waitedSince := max(m.At, h.begun())
	offered := false
	for _, l := range h.links {
		far := h.neighbor(l)
		switch {
		case far == nil || far.drops(m):
		case !holds(far)[x]:
			waitedSince = min(waitedSince, max(m.At, far.begun()))
		case w.now-max(l.since, far.arrivals[x], w.lastFault) > unrest && !w.calm.active:
			offered = true
		}
	}
	return neighborsKeepLess.grants(w.now-waitedSince > patienceLeast && !offered)
}

// outwaitedDisk reports whether the peer's disk has been full or stalled for longer than patienceLeast in total. After
// that time, the peer may skip messages that did not fit in its memory.
func (j *hostDiskJudge) outwaitedDisk() bool {
	h := j.host
	return diskStaysFull.grants(h.folder != nil && h.options.OutgrowsMemory && h.disk.outage.lasted(h.w.now) > patienceLeast)
}

// mayLeaveUnsaved reports whether some peer may have evicted unsaved messages from memory while its disk accepted no
// writes.
func (j *diskJudge) mayLeaveUnsaved() bool {
	w := j.w
	return w.cfg.Memory > 0 && slices.ContainsFunc(w.hosts, func(h *Host) bool {
		return diskStaysFull.grants(h.folder != nil && h.disk.outage.lasted(w.now) > 0)
	})
}

// evictedUnsaved reports whether the publisher has evicted the only copy of x from its memory, while its disk accepted no
// writes. Peers cannot tell that from damage, so they wait for x in the same way.
func (j *diskJudge) evictedUnsaved(x sentMessage, holds func(*Host) holdings) bool {
	w := j.w
	m := w.message(x)
	publisher := w.Ledger.Speakers[x.speaker].Host
	if m.Acknowledged || m.Heard > 0 || !publisher.options.OutgrowsMemory || publisher.disk.outage.lasted(w.now) == 0 {
		return false
	}
	return diskStaysFull.grants(!w.anyLiving(func(h *Host) bool { return holds(h)[x] }))
}

// judgePassed is called when a reader skips a range of one publisher's messages. It checks that the reader's peer has
// waited long enough for them.
func (r *Reader) judgePassed(speaker int, passed gap) {
	w := r.w
	if len(w.lesser) == 0 || r.full || r.at.firewalled || diskFails.grants(w.disks.spoiled()) || w.cfg.Limits > 0 {
		return
	}
	holds := cachedHolds()
	for seq := passed.first; seq <= passed.last; seq++ {
		x := sentMessage{speaker, seq}
		m := w.message(x)
		if !r.after(m) || !w.beyondSome(m) || r.passable[x] && len(r.stays) > r.countedIn || w.now-m.At > r.at.window() {
			continue
		}
		if w.ages.mayExpireEarly(x) || r.hasGapForClock(x) {
			continue
		}
		if w.armed.Note("hasty", true) && !r.at.mayGiveUp(x, holds) {
			what := fmt.Sprintf("skips %s, although a peer with a larger log has it", w.nameOfMessage(x))
			r.violate(r.at, w.Ledger.Speakers[speaker], seq, "hasty", what)
			return
		}
	}
}
