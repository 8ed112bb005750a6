package sim

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/roll"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/armed"
	"hearsay/lab/internal/sim/internal/oracle"
)

// This file has the operator of the ordinary fault search, who installs and retires machines.

// station is what users know of one machine, from its first start until it is replaced.
type station struct {
	record   *oracle.Machine
	asks     bool // A program runs `get` each second.
	retiring bool // The programs that publish here have been stopped.
	retired  bool
	orders   []*purchase  // The messages with an id that are sent again after the next start.
	reading  *historyRead // The read of history that is running, or nil.
	reads    int          // The number of reads of history that have begun.

	name        string // The name under which the peer last started.
	readFailure string // Why no read of history has succeeded since the audit began, or empty.

	snapshot *snapshot // The latest snapshot with memory, or nil.

	runs       map[wire.ID]int    // The number of each run of the peer.
	valueState journal.ValueState // What `get` was last told.
}

// survey reports the state of all machines to the oracle. It is called after each change.
func (w *World) survey() {
	if w.users == nil {
		return
	}
	for _, h := range w.hosts {
		s := w.users.stations[h]
		if s == nil {
			continue
		}
		state := oracle.State{Run: int(h.run), Running: h.serves()}
		state.Draining = !state.Running && h.uplink.isBacklogged()
		if state.Running || state.Draining {
			state.Line = int(min(cmp.Or(h.uplink.rate, w.cfg.Bandwidth), cmp.Or(w.cfg.Bandwidth, h.uplink.rate), 1<<30))
		}
		if state.Running && w.groups {
			state.Side = h.group
		}
		s.record.Set(state)
	}
}

// serves reports whether programs can use the peer.
func (h *Host) serves() bool { return h.running() && !h.stopping }

// noteCrash is called when the peer of h ends without a clean stop.
func (h *Host) noteCrash() {
	if u := h.w.users; u != nil && h.isVisitor() {
		u.crashedSenders = append(u.crashedSenders, journal.Publisher(h.origin))
	}
	if u := h.w.users; u != nil && u.stations[h] != nil {
		u.stations[h].record.Crash()
		h.noteRecord()
		for _, r := range u.namedAt(h) {
			r.run.crashed = true
		}
	}
}

// notePowerCut is called when the machine h loses power, even if its peer does not run.
func (h *Host) notePowerCut() {
	if u := h.w.users; u != nil && u.stations[h] != nil {
		u.stations[h].record.CutPower()
	}
}

// Retired reports whether h has left the site permanently.
func (u *Users) Retired(h *Host) bool { return u.stations[h] != nil && u.stations[h].retired }

// Retire runs `wait handed-over` at h, and then stops its peer. If the wait has succeeded within the
// timeout, the machine is retired, and its readers and members move to the peer that took over.
func (u *Users) Retire(h *Host, timeout time.Duration) {
	u.handOver(h, timeout, func(heir *Host) { u.leaveTo(h, heir) })
}

// handOver stops the programs that publish at h, and calls done once a neighbor has all its data. It
// stops the peer after the timeout.
func (u *Users) handOver(h *Host, timeout time.Duration, done func(heir *Host)) {
	if !h.serves() {
		return
	}
	u.stations[h].retiring = true
	since := h.local()
	h.after(timeout, h.Stop)
	h.poll(func() bool {
		answer := h.mesh.HandOver(h.local(), since)
		if answer.Done {
			heir := h.pipe(answer.Holder).to
			h.after(0, func() { done(heir) })
		}
		return answer.Done
	})
}

func (u *Users) leaveTo(h, heir *Host) {
	h.tell("has handed over to %s, and is retired", heir.Name)
	u.Met.Note(armed.Retired, true)
	u.stations[h].retired = true
	u.stations[h].record.Retire()
	h.Stop()
	for i, l := range u.listeners {
		if l.home == h {
			u.Read(heir, i+1)
		}
	}
	for _, k := range u.handlers {
		if k.home == h {
			k.member = nil
			u.Work(heir, k.options.Share, k.options.Window, k.takes)
		}
	}
	u.handlers = slices.DeleteFunc(u.handlers, func(k *handler) bool { return k.home == h })
}

// Remove runs `members --remove` for h at the first peer that takes it, if h is retired.
func (u *Users) Remove(h *Host) {
	if !u.Retired(h) || h.alive {
		return
	}
	for _, at := range u.w.hosts {
		if at.longRunning() && u.removeAt(at, h) {
			at.tell("removes %s", h.Name)
			u.oracle.Remove()
			u.Met.Note(armed.Removed, true)
			return
		}
	}
}

// removeAt reports whether the peer at has removed h. The operator waits while a namesake is away, because
// the command would remove that too.
func (u *Users) removeAt(at, h *Host) bool {
	present := at.present()
	isAway := func(x *Host) bool { return x.sender == nil && !u.Retired(x) && present[x.id] == "" }
	if slices.ContainsFunc(h.namesakes(), isAway) {
		return false
	}
	for _, topic := range at.peer.Roster.AbsentTopics(at.local(), h.peerName, present) {
		if _, err := at.publisher.send(roll.RemovalPost(topic)); err != nil {
			return false
		}
	}
	return true
}

// Replace starts a new machine with an empty disk under the name of h, if h is retired. Otherwise
// it starts the old machine.
func (u *Users) Replace(h *Host) {
	if u.Retired(h) {
		h.Kill()
		*h.disk = disk{rng: h.disk.rng, ordered: h.disk.ordered}
		delete(u.stations, h)
		u.Met.Note(armed.Replaced, true)
	}
	h.Start()
}
