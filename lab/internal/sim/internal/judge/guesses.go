package judge

import "time"

// guesses bounds the error in the timestamps of saved messages. A restarted peer estimates those timestamps from its
// wall clock, and a read by time selects messages by them.
type guesses struct {
	most time.Duration // The sum of all jumps of the wall clocks of hosts with disks.
	last time.Duration // When a peer last restarted with a data folder after such a jump.
}

// noteStep records a jump of a host's wall clock.
func (g *guesses) noteStep(h *Host, step time.Duration) {
	if h.folder != nil && h.run > 0 {
		g.most += step.Abs()
	}
}

func (g *guesses) noteStart(h *Host) {
	if h.folder != nil && h.run > 1 && g.most > 0 {
		g.last = h.w.now
	}
}

// datesOf returns the range of times at which m may seem to have been published. No peer dates a saved message later
// than the peer's own start.
func (g *guesses) datesOf(m *Message) (earliest, latest time.Duration) {
	if m.At >= g.last {
		return m.accepted(), m.At
	}
	wrongBy := readGoesByGuess.margin(g.most)
	return m.accepted() - wrongBy, min(m.At+wrongBy, g.last)
}
