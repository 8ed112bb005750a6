package sim

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// This file simulates and judges presence: programs announce names, and other programs watch those names.

// PresenceWithin is how soon after the last fault each peer must list exactly the tokens of the peers that it can
// reach.
const PresenceWithin = 15 * time.Second

// tokenID identifies a token, which is one announcement of a name.
type tokenID struct {
	origin wire.Origin
	serial uint64
}

// heldToken is the judge's record of a token's real state.
type heldToken struct {
	id       tokenID
	name     string
	data     []byte
	host     *Host
	run      uint32
	released bool
}

// attendance holds the presence state of one run of a peer, and the state of the program that may watch presence there.
type attendance struct {
	*presence.State
	reader  *journal.Reader // It is nil until the lane for transient messages opens.
	linked  bool
	held    []*heldToken // The tokens that this peer holds, oldest first.
	hasHeld bool
	watched bool
	listed  map[tokenID]bool // The tokens that are present according to the reported changes.
	wakeAt  int64            // The time of the earliest presence timer, or 0 if there is none.
}

// JudgePresence enables presence at every upgraded peer that starts from now on. At peers with an odd number, a program
// watches presence.
func (w *World) JudgePresence() { w.judge.tokens = map[tokenID]*heldToken{} }

func (h *Host) startPresence() {
	h.attendance = nil
	if h.w.judge.tokens == nil && h.w.judge.crew == nil || h.options.Older || h.sender != nil {
		return
	}
	h.attend()
	if h.Number%2 == 1 && h.w.judge.tokens != nil {
		h.beginWatch()
	}
}

func (h *Host) attend() {
	h.attendance = &attendance{State: presence.New(h.mesh.TransientSelf(), h.Name, h.local()), listed: map[tokenID]bool{}}
}

func (h *Host) beginWatch() {
	a := h.attendance
	a.watched = true
	a.Want(h.local(), true)
	for _, t := range a.Tokens() {
		a.listed[tokenID{t.Origin, t.Serial}] = true
	}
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
	t := &heldToken{id: tokenID{h.mesh.TransientSelf(), serial}, name: name, data: data, host: h, run: h.run}
	h.w.judge.tokens[t.id] = t
	h.w.Counts.Events++
	a.held = append(a.held, t)
	a.hasHeld = true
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
	for _, t := range a.held[:count] {
		t.released = true
		a.Release(t.id.serial)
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
		if !a.hasHeld && !a.watched {
			h.w.judge.violateAt(h, nil, 0, "idle", fmt.Sprintf("%s has never held a presence name and has no presence reader, but published %.20q", h.Name, m.Text))
		}
		return true
	})
	changes := a.Changes()
	for i := 0; a.watched && i < len(changes); i++ {
		h.judge.judgeChange(&changes[i])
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

// judgeChange checks one presence change. The token must match its announcement, arrivals and departures must
// alternate, and a reported release must have happened.
func (j *hostJudge) judgeChange(c *mesh.TokenChange) {
	h := j.host
	id := tokenID{c.Origin, c.Serial}
	t := h.w.judge.tokens[id]
	listed := h.attendance.listed
	arrives := c.Kind == "arrived"
	var wrong string
	switch {
	case t == nil || t.name != c.Name || !bytes.Equal(t.data, c.Data) || t.host.Name != c.PeerName:
		wrong = "that does not match what any program announced"
	case arrives == listed[id]:
		wrong = "arrivals and departures must alternate"
	case c.Kind == "released" && !t.released:
		wrong = "its program never released it"
	}
	if wrong != "" {
		h.w.judge.violateAt(h, nil, 0, "presence", fmt.Sprintf("%s shows %q of %s as %s, but %s", h.Name, c.Name, c.PeerName, c.Kind, wrong))
	}
	listed[id] = true
	if !arrives {
		delete(listed, id)
	}
}

// Mislisted returns a violation while a peer that watches presence has a wrong list of tokens (announced names). The
// list must have the tokens of all peers that are reachable without passing a peer of an older release. It must not
// have a released token, or a token of a dead or unreachable peer. The tokens of peers that cannot be dialled are
// optional.
func (w *World) Mislisted() *Violation {
	for _, h := range w.hosts {
		if !h.attends() || !h.attendance.watched || h.firewalled {
			continue
		}
		if wrong := h.judge.mislisted(); wrong != "" {
			return &Violation{Rule: "presence", Host: h, What: h.Name + " " + wrong}
		}
	}
	return nil
}

func (j *hostJudge) mislisted() string {
	h := j.host
	listed := h.attendance.listed
	for _, holder := range h.w.judge.transient.upgradedReach(h) {
		if !holder.attends() {
			continue
		}
		for _, t := range holder.attendance.held {
			if !listed[t.id] {
				return fmt.Sprintf("does not list %q of %s", t.name, holder.Name)
			}
		}
	}
	reach := j.attendingReach()
	tokens := h.attendance.Tokens()
	for _, shown := range tokens {
		t := h.w.judge.tokens[tokenID{shown.Origin, shown.Serial}]
		if t == nil || t.released || t.run != t.host.run || !slices.Contains(reach, t.host) || !listed[t.id] {
			return fmt.Sprintf("still lists %q of %s", shown.Name, shown.PeerName)
		}
	}
	if len(tokens) != len(listed) {
		return fmt.Sprintf("lists %d names, but the arrivals and departures that it reported add up to %d", len(tokens), len(listed))
	}
	return ""
}

// attendingReach lists this host, and the peers with presence that it can reach through peers with presence.
func (j *hostJudge) attendingReach() []*Host {
	reach := []*Host{j.host}
	for i := 0; i < len(reach); i++ {
		for _, l := range reach[i].links {
			if far := j.host.w.byID[l.id]; far.id == l.id && far.attends() && !slices.Contains(reach, far) {
				reach = append(reach, far)
			}
		}
	}
	return reach
}
