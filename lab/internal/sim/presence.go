package sim

import (
	"fmt"
	"math"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// This file simulates presence: programs announce names, and other programs watch those names.

// PresenceWithin is how soon after the last fault each peer must list exactly the tokens of the peers that it can
// reach.
const PresenceWithin = 15 * time.Second

// attendance holds the presence state of one run of a peer, and the state of the program that may watch presence there.
type attendance struct {
	*presence.State
	reader  *journal.Reader // It is nil until the lane for transient messages opens.
	linked  bool
	held    []uint64 // The serial numbers of the tokens that this peer holds, oldest first.
	watched bool
	wakeAt  int64 // The time of the earliest presence timer, or 0 if there is none.
}

// JudgePresence enables presence at every peer that starts from now on. At peers with an odd number, a program
// watches presence.
func (w *World) JudgePresence() { w.hasPresence = true }

func (h *Host) startPresence() {
	h.attendance = nil
	if !h.w.hasPresence && !h.w.hasGroup || h.sender != nil {
		return
	}
	h.attend()
	if h.Number%2 == 1 && h.w.hasPresence {
		h.beginWatch()
	}
}

func (h *Host) attend() {
	h.attendance = &attendance{State: presence.New(h.mesh.TransientSelf(), h.Name, h.local())}
	h.judge.NotePresence()
}

func (h *Host) beginWatch() {
	a := h.attendance
	a.watched = true
	a.Want(h.local(), true)
	h.judge.NoteWatching(a.Tokens())
}

// WatchPresence starts a program that watches presence at every running peer that has no such program yet.
func (w *World) WatchPresence() {
	for _, h := range w.hosts {
		if h.attends() && !h.attendance.watched {
			h.beginWatch()
			h.perform()
		}
	}
}

func (h *Host) attends() bool { return h.attendance != nil && h.running() && !h.stopping }

// Announce makes a program hold a name until Release is called or the peer ends.
func (h *Host) Announce(name string, data []byte) error {
	if !h.attends() {
		return fmt.Errorf("%s does not run, or has no presence", h.Name)
	}
	a := h.attendance
	serial, err := a.Hold(name, data)
	if err != nil {
		return err
	}
	h.judge.NoteAnnounced(h.mesh.TransientSelf(), serial, name, data)
	h.w.Counts.Events++
	a.held = append(a.held, serial)
	h.perform()
	return nil
}

// Release releases the peer's oldest count tokens.
func (h *Host) Release(count int) {
	if !h.attends() {
		return
	}
	a := h.attendance
	count = min(count, len(a.held))
	h.judge.NoteReleased(count)
	for _, serial := range a.held[:count] {
		a.Release(serial)
	}
	a.held = a.held[count:]
	h.perform()
}

// tendPresence lets the presence protocol process received messages and timers. It reports whether the protocol has
// published a message.
func (h *Host) tendPresence() (published bool) {
	if !h.attends() || h.down {
		return false
	}
	a := h.attendance
	if linked := len(h.links) > 0; linked != a.linked {
		a.linked = linked
		a.Linked(h.local(), linked)
	}
	h.readPresence()
	a.Want(h.local(), a.watched || h.workplace != nil && h.workplace.Active())
	a.Advance(h.local(), func(m presence.Message) bool {
		post := outbox.Post{Topic: presence.Topic, TTL: m.TTL, Text: m.Text, Transient: true}
		if _, err := h.publisher.out.box.AcceptOwn(h.local(), post, wire.Context{}, false); err != nil {
			return false
		}
		h.publisher.out.expect(post)
		published = h.publisher.publishQueued() || published
		h.judge.NotePresenceMessage(m.Text)
		return true
	})
	changes := a.Changes()
	for i := 0; a.watched && i < len(changes); i++ {
		h.judge.NotePresenceChange(&changes[i])
	}
	if h.workplace != nil {
		h.workplace.See(changes)
	}
	h.armPresence()
	return published
}

func (h *Host) readPresence() {
	a, lane := h.attendance, h.mesh.Log().Lane()
	if lane == nil {
		return
	}
	if a.reader == nil {
		a.reader = new(lane.Delivered(false))
		filter, _ := wire.ParseFilter(presence.Topic) // The topic is a valid filter.
		lane.Select(a.reader, []wire.Filter{filter}, false)
	}
	for _, m := range lane.Read(a.reader, nil, math.MaxInt) {
		a.Receive(h.local(), m.Origin, m.Name, m.Text, m.TimeLeft(h.local()))
	}
}

func (h *Host) armPresence() {
	a := h.attendance
	due := a.Deadline()
	if due.IsZero() {
		return
	}
	at := max(h.global(due), h.w.now+1)
	if a.wakeAt > h.w.now && a.wakeAt <= at {
		return
	}
	a.wakeAt = at
	h.w.After(time.Duration(at-h.w.now), func() {
		if h.attendance == a && a.wakeAt == at {
			h.perform()
		}
	})
}
