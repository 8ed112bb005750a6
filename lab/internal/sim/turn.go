package sim

import (
	"hearsay/internal/core/turn"
	"hearsay/internal/core/wire"
)

// perform must be called after every input to the peer. It lets the peer publish, send, save and deliver whatever is
// pending, which is called a turn. It then checks the peer's state, and schedules a wake-up at the peer's next
// deadline.
func (h *Host) perform() {
	if !h.running() {
		return
	}
	w := h.w
	turn.End(steps{h})
	if w.failure != nil {
		return
	}
	if w.spread != nil {
		w.spread.lookAt(h)
	}
	if w.users == nil {
		h.judge.NoteTurn()
	}
	defer h.publisher.callBack()
	h.goOn()
	if h.stopping && h.publisher.out.box.HandedOn() {
		h.leave()
		return
	}
	h.arm()
}

// steps implements the steps of a turn for package turn. It wraps Host so that the steps do not become exported methods
// of Host.
type steps struct{ *Host }

func (s steps) Publish() {
	s.publisher.publishIfQueued()
	s.publisher.out.box.Tend(s.local())
}

func (s steps) Perform()    { s.performEffects() }
func (s steps) Save()       { s.storage.save() }
func (s steps) EndFlushes() { s.publisher.out.box.EndFlushes() }

func (s steps) Deliver() {
	s.fillSubscriptions()
	s.readValues()
	s.readTransient()
}

func (s steps) Tend() (published bool) {
	return s.w.failure == nil && (s.publisher.publishIfQueued() || s.tendRoster() || s.tendBundles() || s.tendPresence() || s.tendGroups())
}

func (s steps) Fetch() {
	if s.storage.saving != nil {
		s.storage.fetch()
	}
}

// performEffects performs the core's effects until none is left or a rule is broken. The judges see each message here,
// before any reader does.
func (h *Host) performEffects() {
	w := h.w
	for again := true; again; again = w.failure == nil {
		e := h.mesh.Effects()
		b := e.Broadcast
		h.readMessages()
		h.showTransient()
		if len(e.Overlay)+len(e.Datagrams)+len(e.Events)+len(e.Announced)+len(b.Sends)+len(b.Events) == 0 {
			return
		}
		for i := range e.Overlay {
			h.performOverlay(&e.Overlay[i])
		}
		for i := range e.Events {
			h.judge.NoteOverlayEvent(&e.Events[i])
		}
		for i := range e.Datagrams {
			w.send(h, &e.Datagrams[i])
		}
		for i := range b.Sends {
			h.write(b.Sends[i].Conn, b.Sends[i].Frames)
		}
		if len(w.watch) > 0 {
			for i := range e.Events {
				w.observe(h, &Observation{Overlay: &e.Events[i]})
			}
			for i := range e.Announced {
				w.observe(h, &Observation{Announced: &e.Announced[i]})
			}
			for i := range b.Events {
				w.observe(h, &Observation{Broadcast: &b.Events[i]})
			}
		}
		h.mesh.Done()
		for _, conn := range h.slow {
			h.end(conn, wire.ReasonReset)
			h.mesh.Closed(h.local(), conn, wire.ReasonSlow)
		}
		h.slow = h.slow[:0]
	}
}
