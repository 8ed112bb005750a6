package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/lack"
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
	w.waits = append(w.waits, x)
	w.Armed.Note("behind", false)
	since := h.local()
	judgedAt := -time.Second
	h.poll(func() bool {
		if h.mesh.Account().State != lack.Complete {
			judgedAt = -time.Second
		} else if w.Now()-judgedAt >= time.Second {
			judgedAt = w.Now()
			h.judgeComplete()
		}
		x.done = h.mesh.CaughtUp(h.local(), since)
		if x.done {
			h.tell("says that it has caught up")
			h.judgeCaughtUp(x.began)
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
func (h *Host) judgeCaughtUp(began time.Duration) {
	if len(h.links) == 0 {
		h.w.violateAt(h, nil, 0, "behind", h.Name+" says that it has caught up, and has no neighbor")
		return
	}
	has := h.secured()
	for _, l := range h.links {
		h.compare(has, l, began, "says that it has caught up")
	}
}

// judgeComplete demands what each neighbor had before its link came up. Where the network has been sound, it also demands what
// the neighbor had a moment ago.
func (h *Host) judgeComplete() {
	w := h.w
	has := h.holds()
	for _, l := range h.links {
		if !h.toldBy[l.conn] {
			continue
		}
		// The far side may have told its marks a dial's time before the link came up here.
		asOf := l.since - dialFor
		if recent := w.Now() - completeAfter; w.calmAround(recent) && w.calmAround(w.Now()) {
			asOf = max(asOf, recent)
		}
		h.compare(has, l, asOf, `says "complete"`)
	}
}

// compare demands that the peer has all that a neighbor had at a time, as far as it should keep that.
func (h *Host) compare(has holdings, l linked, asOf time.Duration, claim string) {
	w := h.w
	far := h.neighbor(l)
	if far == nil || w.misdating() {
		return
	}
	for _, x := range far.heldSince(asOf).inOrder() {
		if h.shouldKeep(w.message(x)) && w.Armed.Note("behind", true) && !has[x] && !h.unnoticed(x.speaker, x.seq) {
			what := fmt.Sprintf("%s %s, and lacks %s, which %s had at %v", h.Name, claim, w.nameOfMessage(x), far.Name, asOf)
			w.violateAt(h, w.Ledger.Speakers[x.speaker], x.seq, "behind", what)
			return
		}
	}
}

// secured lists what the peer keeps. If it has a disk, only what would survive a power cut counts.
func (h *Host) secured() holdings {
	if h.disk == nil {
		return h.holds()
	}
	return h.w.holdingsOf(h.disk.synced().messages())
}

// Unanswered is a violation if a call of Await still waits at a peer that has a neighbor, or nil.
func (w *World) Unanswered() *Violation {
	for _, x := range w.waits {
		h := x.host
		if x.done || !h.alive || h.run != x.run {
			continue
		}
		if slices.ContainsFunc(h.links, func(l linked) bool { return h.neighbor(l) != nil }) {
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
		if answer.Done {
			h.judgeHandover(answer, began)
		}
		return answer.Done || w.Now()-began >= most
	})
}

// judgeHandover demands that the holder has what the peer had when the wait began, synced if the peer has a disk.
func (h *Host) judgeHandover(answer lack.Handover, began time.Duration) {
	w := h.w
	i := slices.IndexFunc(h.links, func(l linked) bool { return l.conn == answer.Holder })
	if i < 0 {
		w.violateAt(h, nil, 0, "stranded", h.Name+" has handed over to a connection that is no link")
		return
	}
	holder := w.byID[h.links[i].id]
	h.tell("says that it has handed over to %s", holder.Name)
	var has holdings
	switch {
	case h.disk != nil && holder.disk == nil:
	case h.disk != nil:
		has = holder.secured()
	case holder.id != h.links[i].id || !holder.alive: // it has ended since its answer
		return
	default:
		has = holder.holds()
	}
	for _, x := range h.heldSince(began).inOrder() {
		expiring := w.Now()-w.message(x).At > w.owedFor(h.retain()) || w.misdating()
		damaged := holder.disk != nil && holder.disk.damaged && (!holder.alive || holder.unnoticed(x.speaker, x.seq))
		if !expiring && !damaged && w.Armed.Note("stranded", true) && !has[x] {
			what := fmt.Sprintf("%s has handed over to %s, which lacks %s", h.Name, holder.Name, w.nameOfMessage(x))
			w.violateAt(holder, w.Ledger.Speakers[x.speaker], x.seq, "stranded", what)
			return
		}
	}
}
