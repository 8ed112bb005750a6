package oracle

import (
	"fmt"
	"time"
)

// History is one read of all the events that a peer retains.
type History struct {
	machine *Machine
	beganAt time.Duration
	sends   int      // The number of sends that had begun before the read.
	before  *History // The previous read at the machine, or nil.
	got     map[*Message]bool
}

// ReadHistory records that a read of history begins.
func (m *Machine) ReadHistory() *History {
	o := m.oracle
	return &History{machine: m, beganAt: o.now(), sends: o.sends, before: m.history, got: map[*Message]bool{}}
}

// Crash records that the peer has ended without a clean stop.
func (m *Machine) Crash() { m.history = nil }

// Get records that the read has returned a message.
func (h *History) Get(text string) *Breach {
	m := h.machine.oracle.byText[text]
	switch {
	case m == nil:
		return &Breach{"unexpected", fmt.Sprintf("a read of history returns %.40q, which no sender has sent", text)}
	case h.got[m]:
		return &Breach{"twice", fmt.Sprintf("a read of history returns %.40q twice", text)}
	}
	h.got[m] = true
	return nil
}

// TimedOut reports whether the user stops waiting for the end of the read. The limit is doubled,
// because a peer that has started waits for 30 s for the messages that it lacks.
func (h *History) TimedOut() bool {
	o := h.machine.oracle
	_, passed := o.overdue(h.beganAt+soon, o.allBytes())
	return passed
}

// Repeats reports whether the read must return again what a read before a restart has returned.
func (h *History) Repeats() bool {
	before := h.before
	return before != nil && len(before.got) > 0 && before.sends == h.machine.oracle.sends && !h.machine.hasRunSince(before.beganAt)
}

// End records that the read has ended or timed out.
func (h *History) End() *Breach {
	h.machine.history = h
	hasGrown := h.before != nil && len(h.got) > len(h.before.got) // A backlog has arrived, and a full log has made room.
	if !h.Repeats() || hasGrown {
		return nil
	}
	for _, m := range h.machine.oracle.events {
		if h.before.got[m] && !h.got[m] {
			return &Breach{"forgotten", fmt.Sprintf("a read of history at %s returned %d messages before a clean restart, and now returns %d, without %.40q",
				h.machine.name, len(h.before.got), len(h.got), m.text)}
		}
	}
	return nil
}
