package judge

import (
	"fmt"
	"slices"
	"time"

	files "hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

// This file judges two waits. One ends when a peer has caught up. The other ends when a neighbor has all of the peer's
// messages.

// completeAfter is how far behind a peer may be while it reports its state as "complete". The peer must have every
// message older than this. The limit is two seconds, plus one for delivery.
const completeAfter = 3 * time.Second

// Wait is the judge's record of a program that waits until its peer has caught up.
type Wait struct {
	host  *Host
	run   uint32
	began time.Duration
	done  bool
}

// NewWait records that a program begins to wait until the host's peer has caught up.
func (h *Host) NewWait() *Wait {
	w := h.w
	x := &Wait{host: h, run: h.run, began: w.now}
	w.waits = append(w.waits, x)
	w.armed.Note("behind", false)
	return x
}

// NoteCaughtUp records and checks the peer's answer that it has caught up.
func (x *Wait) NoteCaughtUp() {
	x.done = true
	x.host.waits.judgeCaughtUp(x.began)
}

// judgeCaughtUp checks that the peer has all messages that its neighbors had when the wait began. If the peer has a
// disk, the messages must be synced.
func (j *hostWaitJudge) judgeCaughtUp(began time.Duration) {
	h := j.host
	if len(h.links) == 0 {
		h.w.violateAt(h, nil, 0, "behind", h.Name+" says that it has caught up, and has no neighbor")
		return
	}
	has := j.secured()
	for _, l := range h.links {
		j.compare(has, l, began, "says that it has caught up")
	}
}

// NoteComplete is called when the peer reports its state as "complete". It checks that the peer has all messages that
// each neighbor had before their link came up. If the network has been healthy, the peer must also have what the
// neighbor had completeAfter ago.
func (h *Host) NoteComplete() {
	w := h.w
	has := h.holds()
	for _, l := range h.links {
		if !h.toldBy[l.conn] {
			continue
		}
		// The neighbor may have sent its high-water marks up to one dial timeout before the link came up here.
		asOf := l.since - w.cfg.DialTimeout
		if recent := w.now - completeAfter; w.calmAround(recent) && w.calmAround(w.now) {
			asOf = max(asOf, recent)
		}
		h.waits.compare(has, l, asOf, `says "complete"`)
	}
}

// compare checks that has includes every message that the neighbor on l had at asOf, and that the peer should retain.
func (j *hostWaitJudge) compare(has holdings, l linked, asOf time.Duration, claim string) {
	h := j.host
	w := h.w
	far := h.neighbor(l)
	if far == nil {
		return
	}
	for _, x := range far.heldSince(asOf).inOrder() {
		if h.shouldKeep(w.message(x)) && !w.ages.mayExpireEarly(x) && w.armed.Note("behind", true) && !has[x] && !j.unchecked(x) {
			what := fmt.Sprintf("%s %s, and lacks %s, which %s had at %v", h.Name, claim, w.nameOfMessage(x), far.Name, asOf)
			w.violateAt(h, w.Ledger.Speakers[x.speaker], x.seq, "behind", what)
			return
		}
	}
}

// unchecked reports whether the peer still believes that it has x, although x is damaged. Either the damage happened
// during this run, or the peer has read only the segment's index at its start. The peer verifies its files in the
// background.
func (j *hostWaitJudge) unchecked(x sentMessage) bool {
	h := j.host
	if h.folder == nil || !h.folder.Faults().Damaged || h.disk.onDisk()[x] {
		return false
	}
	return damageNotYetFound.grants(h.disk.unnoticed(x.speaker, x.seq) || j.onlyIndexed(x))
}

// onlyIndexed reports whether an index lists x in a segment that the peer did not read at its start.
func (j *hostWaitJudge) onlyIndexed(x sentMessage) bool {
	origin := j.host.w.Ledger.Speakers[x.speaker].Origin
	covers := func(r files.Run) bool { return r.First <= x.seq && x.seq <= r.Last }
	for _, extent := range j.host.peer.Catalog().Extents {
		for _, part := range extent.Parts {
			if extent.Unread && part.Origin == origin && slices.ContainsFunc(part.Runs, covers) {
				return true
			}
		}
	}
	return false
}

// secured lists the messages that the peer retains. If the peer has a disk, only messages that would survive a power
// cut count.
func (j *hostWaitJudge) secured() holdings {
	h := j.host
	if h.folder == nil {
		return h.holds()
	}
	return h.w.holdingsOf(h.folder.SyncedMessages())
}

// Unanswered returns a violation if a call of Await still waits at a peer that has a neighbor. Otherwise it returns
// nil.
func (w *World) Unanswered() *Violation {
	for _, x := range w.waits {
		h := x.host
		if x.done || !h.alive || h.run != x.run {
			continue
		}
		if slices.ContainsFunc(h.links, func(l linked) bool { return h.neighbor(l) != nil }) {
			return &Violation{Rule: "unended", Host: h, What: fmt.Sprintf("%s has not reported that it has caught up, although a caller has been waiting since %v", h.Name, x.began)}
		}
	}
	return nil
}

// NoteHandover is called when the peer says that the neighbor on conn holds its messages. It checks that the holder has
// all messages that this peer had when the wait began. If this peer has a disk, the holder must have synced them.
func (h *Host) NoteHandover(conn wire.Conn, began time.Duration) {
	w := h.w
	i := slices.IndexFunc(h.links, func(l linked) bool { return l.conn == conn })
	if i < 0 {
		w.violateAt(h, nil, 0, "stranded", h.Name+" has handed over its messages on a connection that is not one of its links")
		return
	}
	holder := w.byID[h.links[i].id]
	var has holdings
	switch {
	case h.folder != nil && holder.folder == nil:
	case h.folder != nil:
		has = holder.waits.secured()
	case holder.id != h.links[i].id || !holder.alive: // The holder has ended since it answered.
		return
	default:
		has = holder.holds()
	}
	var lacking []sentMessage
	handed := h.heldSince(began).inOrder()
	for _, x := range handed {
		expiring := retentionEnds.grants(w.now-w.message(x).At > w.owedFor(h.retain()))
		damaged := holder.folder != nil && holder.folder.Faults().Damaged && (!holder.alive || holder.waits.unchecked(x))
		if !expiring && !damaged && w.armed.Note("stranded", true) && !has[x] {
			lacking = append(lacking, x)
		}
	}
	if holderEvicts.grants(holder.waits.hasEvictedPublishers(lacking)) {
		return
	}
	if w.sizeOf(lacking) > holder.waits.mayHaveEvicted(h, has, began) {
		x := lacking[0]
		what := fmt.Sprintf("%s has handed over to %s, which lacks %d of its %d messages, such as %s", h.Name, holder.Name, len(lacking), len(handed), w.nameOfMessage(x))
		w.violateAt(holder, w.Ledger.Speakers[x.speaker], x.seq, "stranded", what)
	}
}

// hasEvictedPublishers reports whether the peer's table of origins is full, and the peer has counted
// at least as many evictions as the list has publishers.
func (j *hostWaitJudge) hasEvictedPublishers(list []sentMessage) bool {
	h := j.host
	if !h.alive || !h.w.tableFull() {
		return false
	}
	publishers := map[int]bool{}
	for _, x := range list {
		publishers[x.speaker] = true
	}
	return uint64(len(publishers)) <= h.peer.Status().Tree.Limits["origins"]
}

// mayHaveEvicted returns how many bytes of other's messages this peer may have evicted from its full log, after other
// has handed them over. It adds three amounts. Two full logs of the same size may differ by an eighth. Other may hold
// more than its own size limit, and that excess is about to be deleted anyway. This peer has also had to make room for
// messages that arrived during the wait.
func (j *hostWaitJudge) mayHaveEvicted(other *Host, has holdings, began time.Duration) (size quantity.Bytes) {
	h := j.host
	w := h.w
	if !holderEvicts.grants(w.Ledger.bytes > h.retainBytes()) {
		return 0
	}
	handed := other.heldSince(began)
	if w.Ledger.bytes > other.retainBytes() {
		size = h.retainBytes() / 8
	}
	if other.folder != nil {
		weight := w.sizeOf(handed.inOrder()) + quantity.Bytes(len(handed)*keptBeside)
		size += max(weight-other.retainBytes(), 0)
	}
	for x := range has {
		if m := w.message(x); !handed[x] && max(m.At, h.arrivals[x]) >= began {
			size += quantity.Bytes(m.size + keptBeside)
		}
	}
	return size
}

// sizeOf returns the total size of the messages' texts. It adds one byte for each message, because a text may be empty.
func (w *World) sizeOf(list []sentMessage) (size quantity.Bytes) {
	for _, x := range list {
		size += quantity.Bytes(w.message(x).size + 1)
	}
	return size
}
