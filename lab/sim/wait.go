package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/lack"
	files "hearsay/internal/core/log/segment"
	"hearsay/lab/quantity"
)

// This file simulates and judges two waits. Await waits until a peer has caught up. HandOver waits until a neighbor has
// all of the peer's messages.

const (
	// pollEvery is the interval at which a wait polls the core.
	pollEvery = 100 * time.Millisecond
	// completeAfter is how far behind a peer may be while it reports its state as "complete". The peer must have every
	// message older than this. The limit is two seconds, plus one for delivery.
	completeAfter = 3 * time.Second
)

// wait is one call of Await.
type wait struct {
	host  *Host
	run   uint32
	began time.Duration
	done  bool
}

// Await waits until the peer reports that it has caught up. During the wait, it checks the peer whenever its state is
// "complete".
func (h *Host) Await() {
	if !h.running() || h.stopping {
		return
	}
	w := h.w
	x := &wait{host: h, run: h.run, began: w.Now()}
	w.judge.waits = append(w.judge.waits, x)
	w.Armed.Note("behind", false)
	since := h.local()
	judgedAt := -time.Second
	h.poll(func() bool {
		if h.mesh.Account().State != lack.Complete {
			judgedAt = -time.Second
		} else if w.Now()-judgedAt >= time.Second {
			judgedAt = w.Now()
			h.judge.waits.judgeComplete()
		}
		x.done = h.mesh.CaughtUp(h.local(), since)
		if x.done {
			h.tell("says that it has caught up")
			h.judge.waits.judgeCaughtUp(x.began)
		}
		return x.done
	})
}

// poll repeatedly calls done and gives the peer a turn, until done returns true or the peer stops.
func (h *Host) poll(done func() bool) {
	if !h.alive || h.stopping {
		return
	}
	if h.paused || !done() {
		h.after(pollEvery, func() { h.poll(done) })
	}
	h.perform()
}

// judgeCaughtUp checks that the peer has all messages that its neighbors had when the wait began. If the peer has a
// disk, the messages must be synced.
func (j *hostWaitJudge) judgeCaughtUp(began time.Duration) {
	h := j.host
	if len(h.links) == 0 {
		h.w.judge.violateAt(h, nil, 0, "behind", h.Name+" says that it has caught up, and has no neighbor")
		return
	}
	has := j.secured()
	for _, l := range h.links {
		j.compare(has, l, began, "says that it has caught up")
	}
}

// judgeComplete checks that the peer has all messages that each neighbor had before their link came up. If the network
// has been healthy, the peer must also have what the neighbor had completeAfter ago.
func (j *hostWaitJudge) judgeComplete() {
	h := j.host
	w := h.w
	has := h.judge.holds()
	for _, l := range h.links {
		if !h.judge.toldBy[l.conn] {
			continue
		}
		// The neighbor may have sent its high-water marks up to one dial timeout before the link came up here.
		asOf := l.since - dialFor
		if recent := w.Now() - completeAfter; w.judge.calmAround(recent) && w.judge.calmAround(w.Now()) {
			asOf = max(asOf, recent)
		}
		j.compare(has, l, asOf, `says "complete"`)
	}
}

// compare checks that has includes every message that the neighbor on l had at asOf, and that the peer should retain.
func (j *hostWaitJudge) compare(has holdings, l linked, asOf time.Duration, claim string) {
	h := j.host
	w := h.w
	far := h.judge.neighbor(l)
	if far == nil {
		return
	}
	for _, x := range far.judge.heldSince(asOf).inOrder() {
		if h.judge.shouldKeep(w.judge.message(x)) && !w.judge.ages.mayExpireEarly(x) && w.Armed.Note("behind", true) && !has[x] && !j.unchecked(x) {
			what := fmt.Sprintf("%s %s, and lacks %s, which %s had at %v", h.Name, claim, w.judge.nameOfMessage(x), far.Name, asOf)
			w.judge.violateAt(h, w.Ledger.Speakers[x.speaker], x.seq, "behind", what)
			return
		}
	}
}

// unchecked reports whether the peer still believes that it has x, although x is damaged. Either the damage happened
// during this run, or the peer has read only the segment's index at its start. The peer verifies its files in the
// background.
func (j *hostWaitJudge) unchecked(x sentMessage) bool {
	h := j.host
	if h.disk == nil || !h.disk.damaged || h.judge.disk.onDisk()[x] {
		return false
	}
	return damageNotYetFound.grants(h.judge.disk.unnoticed(x.speaker, x.seq) || j.onlyIndexed(x))
}

// onlyIndexed reports whether an index lists x in a segment that the peer did not read at its start.
func (j *hostWaitJudge) onlyIndexed(x sentMessage) bool {
	origin := j.host.w.Ledger.Speakers[x.speaker].Origin
	covers := func(r files.Run) bool { return r.First <= x.seq && x.seq <= r.Last }
	for _, extent := range files.CatalogOf(j.host.storage.saving.saver).Extents {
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
	if h.disk == nil {
		return h.judge.holds()
	}
	return h.w.judge.holdingsOf(h.disk.synced().messages())
}

// Unanswered returns a violation if a call of Await still waits at a peer that has a neighbor. Otherwise it returns
// nil.
func (w *World) Unanswered() *Violation {
	for _, x := range w.judge.waits {
		h := x.host
		if x.done || !h.alive || h.run != x.run {
			continue
		}
		if slices.ContainsFunc(h.links, func(l linked) bool { return h.judge.neighbor(l) != nil }) {
			return &Violation{Rule: "unended", Host: h, What: fmt.Sprintf("%s has not reported that it has caught up, although a caller has been waiting since %v", h.Name, x.began)}
		}
	}
	return nil
}

// HandOver waits until the peer reports that a neighbor holds all its messages, or until the timeout most has passed.
func (h *Host) HandOver(most time.Duration) {
	if !h.running() || h.stopping {
		return
	}
	w := h.w
	w.Armed.Note("stranded", false)
	began := w.Now()
	since := h.local()
	h.poll(func() bool {
		answer := h.mesh.HandOver(h.local(), since)
		over := w.Now()-began >= most
		if answer.Done {
			h.judge.waits.judgeHandover(answer, began)
		} else if over {
			h.tell("has not handed over within %v", most)
		}
		return answer.Done || over
	})
}

// judgeHandover checks that the holder has all messages that this peer had when the wait began. If this peer has a
// disk, the holder must have synced them.
func (j *hostWaitJudge) judgeHandover(answer lack.Handover, began time.Duration) {
	h := j.host
	w := h.w
	i := slices.IndexFunc(h.links, func(l linked) bool { return l.conn == answer.Holder })
	if i < 0 {
		w.judge.violateAt(h, nil, 0, "stranded", h.Name+" has handed over its messages on a connection that is not one of its links")
		return
	}
	holder := w.byID[h.links[i].id]
	h.tell("says that it has handed over to %s", holder.Name)
	var has holdings
	switch {
	case h.disk != nil && holder.disk == nil:
	case h.disk != nil:
		has = holder.judge.waits.secured()
	case holder.id != h.links[i].id || !holder.alive: // The holder has ended since it answered.
		return
	default:
		has = holder.judge.holds()
	}
	var lacking []sentMessage
	handed := h.judge.heldSince(began).inOrder()
	for _, x := range handed {
		expiring := retentionEnds.grants(w.Now()-w.judge.message(x).At > w.judge.owedFor(h.retain()))
		damaged := holder.disk != nil && holder.disk.damaged && (!holder.alive || holder.judge.waits.unchecked(x))
		if !expiring && !damaged && w.Armed.Note("stranded", true) && !has[x] {
			lacking = append(lacking, x)
		}
	}
	if holderEvicts.grants(holder.judge.waits.hasEvictedPublishers(lacking)) {
		return
	}
	if w.judge.sizeOf(lacking) > holder.judge.waits.mayHaveEvicted(h, has, began) {
		x := lacking[0]
		what := fmt.Sprintf("%s has handed over to %s, which lacks %d of its %d messages, such as %s", h.Name, holder.Name, len(lacking), len(handed), w.judge.nameOfMessage(x))
		w.judge.violateAt(holder, w.Ledger.Speakers[x.speaker], x.seq, "stranded", what)
	}
}

// hasEvictedPublishers reports whether the peer's table of origins is full, and the peer has counted
// at least as many evictions as the list has publishers.
func (j *hostWaitJudge) hasEvictedPublishers(list []sentMessage) bool {
	h := j.host
	if !h.alive || !h.w.judge.tableFull() {
		return false
	}
	publishers := map[int]bool{}
	for _, x := range list {
		publishers[x.speaker] = true
	}
	return uint64(len(publishers)) <= h.Status().Tree.Limits["origins"]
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
	handed := other.judge.heldSince(began)
	if w.Ledger.bytes > other.retainBytes() {
		size = h.retainBytes() / 8
	}
	if other.disk != nil {
		weight := w.judge.sizeOf(handed.inOrder()) + quantity.Bytes(len(handed)*keptBeside)
		size += max(weight-other.retainBytes(), 0)
	}
	for x := range has {
		if m := w.judge.message(x); !handed[x] && max(m.At, h.judge.arrivals[x]) >= began {
			size += quantity.Bytes(m.size + keptBeside)
		}
	}
	return size
}

// sizeOf returns the total size of the messages' texts. It adds one byte for each message, because a text may be empty.
func (j *worldJudge) sizeOf(list []sentMessage) (size quantity.Bytes) {
	for _, x := range list {
		size += quantity.Bytes(j.message(x).size + 1)
	}
	return size
}
