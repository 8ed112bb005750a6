package sim

import (
	"slices"
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// This file simulates two waits. Await waits until a peer has caught up. HandOver waits until a neighbor has
// all of the peer's messages.

// pollEvery is the interval at which a wait polls the core.
const pollEvery = 100 * time.Millisecond

// Await waits until the peer reports that it has caught up. During the wait, it checks the peer whenever its state is
// "complete".
func (h *Host) Await() {
	if !h.running() || h.stopping {
		return
	}
	w := h.w
	wait := h.judge.NewWait()
	since := h.local()
	judgedAt := -time.Second
	h.poll(func() bool {
		if h.mesh.Account().State != lack.Complete {
			judgedAt = -time.Second
		} else if w.Now()-judgedAt >= time.Second {
			judgedAt = w.Now()
			h.judge.NoteComplete()
		}
		done := h.mesh.CaughtUp(h.local(), since)
		if done {
			h.tell("says that it has caught up")
			wait.NoteCaughtUp()
		}
		return done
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
			h.reportHandover(answer.Holder, began)
		} else if over {
			h.tell("has not handed over within %v", most)
		}
		return answer.Done || over
	})
}

func (h *Host) reportHandover(holder wire.Conn, began time.Duration) {
	if i := slices.IndexFunc(h.links, func(l linked) bool { return l.conn == holder }); i >= 0 {
		h.tell("says that it has handed over to %s", h.w.judge.NameOf(h.links[i].id))
	}
	h.judge.NoteHandover(holder, began)
}
