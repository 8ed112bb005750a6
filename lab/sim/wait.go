package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/lack"
	files "hearsay/internal/core/log/segment"
	"hearsay/lab/quantity"
)

// The judges of the two waits: until a peer has caught up, and until a neighbor has taken over all that it has.

const (
	// pollEvery is how often a wait asks the core.
	pollEvery = 100 * time.Millisecond
	// completeAfter is how old news must be for a peer that says "complete" to have it: two seconds, and one for the way.
	completeAfter = 3 * time.Second
)

// wait is one call of Await.
type wait struct {
	host  *Host
	run   uint32
	began time.Duration
	done  bool
}

// Await waits until the peer says that it has caught up. Meanwhile it looks at the peer's state.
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

// poll gives the peer a turn with a question, again and again until that is done or the peer stops.
func (h *Host) poll(done func() bool) {
	if !h.alive || h.stopping {
		return
	}
	if h.paused || !done() {
		h.after(pollEvery, func() { h.poll(done) })
	}
	h.perform()
}

// judgeCaughtUp demands what the neighbors had when the wait began, synced if the peer has a disk.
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

// judgeComplete demands what each neighbor had before its link came up. Where the network has been sound, it also demands what
// the neighbor had a moment ago.
func (j *hostWaitJudge) judgeComplete() {
	h := j.host
	w := h.w
	has := h.judge.holds()
	for _, l := range h.links {
		if !h.judge.toldBy[l.conn] {
			continue
		}
		// The far side may have told its marks a dial's time before the link came up here.
		asOf := l.since - dialFor
		if recent := w.Now() - completeAfter; w.judge.calmAround(recent) && w.judge.calmAround(w.Now()) {
			asOf = max(asOf, recent)
		}
		j.compare(has, l, asOf, `says "complete"`)
	}
}

// compare demands that the peer has all that a neighbor had at a time, as far as it should keep that.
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

// unchecked reports whether the peer takes a message for kept that damage has hit: in this run, or in a segment of which the
// start has read only the index. It checks its files in the background.
func (j *hostWaitJudge) unchecked(x sentMessage) bool {
	h := j.host
	if h.disk == nil || !h.disk.damaged || h.judge.disk.onDisk()[x] {
		return false
	}
	return damageNotYetFound.grants(h.judge.disk.unnoticed(x.speaker, x.seq) || j.onlyIndexed(x))
}

// onlyIndexed reports whether a segment that the start has not read is said to have a message.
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

// secured lists what the peer keeps. If it has a disk, only what would survive a power cut counts.
func (j *hostWaitJudge) secured() holdings {
	h := j.host
	if h.disk == nil {
		return h.judge.holds()
	}
	return h.w.judge.holdingsOf(h.disk.synced().messages())
}

// Unanswered is a violation if a call of Await still waits at a peer that has a neighbor, or nil.
func (w *World) Unanswered() *Violation {
	for _, x := range w.judge.waits {
		h := x.host
		if x.done || !h.alive || h.run != x.run {
			continue
		}
		if slices.ContainsFunc(h.links, func(l linked) bool { return h.judge.neighbor(l) != nil }) {
			return &Violation{Rule: "unended", Host: h, What: fmt.Sprintf("%s does not say that it has caught up, which it was asked at %v", h.Name, x.began)}
		}
	}
	return nil
}

// HandOver waits until the peer says that a neighbor holds all that it has, or for some time at most.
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

// judgeHandover demands that the holder has what the peer had when the wait began, synced if the peer has a disk.
func (j *hostWaitJudge) judgeHandover(answer lack.Handover, began time.Duration) {
	h := j.host
	w := h.w
	i := slices.IndexFunc(h.links, func(l linked) bool { return l.conn == answer.Holder })
	if i < 0 {
		w.judge.violateAt(h, nil, 0, "stranded", h.Name+" has handed over to a connection that is no link")
		return
	}
	holder := w.byID[h.links[i].id]
	h.tell("says that it has handed over to %s", holder.Name)
	var has holdings
	switch {
	case h.disk != nil && holder.disk == nil:
	case h.disk != nil:
		has = holder.judge.waits.secured()
	case holder.id != h.links[i].id || !holder.alive: // it has ended since its answer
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
	if w.judge.sizeOf(lacking) > holder.judge.waits.mayHaveEvicted(h, has, began) {
		x := lacking[0]
		what := fmt.Sprintf("%s has handed over to %s, which lacks %d of its %d messages, such as %s", h.Name, holder.Name, len(lacking), len(handed), w.judge.nameOfMessage(x))
		w.judge.violateAt(holder, w.Ledger.Speakers[x.speaker], x.seq, "stranded", what)
	}
}

// mayHaveEvicted is how much a holder with a full log may have evicted of what another peer has. It makes room for what else has come
// during the wait, and two full logs of one size differ by a chunk. What a folder has beyond its own limit is about to go anyway.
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

// sizeOf is the size of some messages' texts, and one more for each, since a text may be empty.
func (j *worldJudge) sizeOf(list []sentMessage) (size quantity.Bytes) {
	for _, x := range list {
		size += quantity.Bytes(j.message(x).size + 1)
	}
	return size
}
