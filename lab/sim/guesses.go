package sim

import "time"

// guesses bounds how wrong the dates of saved messages can be. A peer that restarts dates them by its wall clock, and a read by time
// selects by those dates.
type guesses struct {
	most time.Duration // the sum of all steps of the wall clocks of hosts with disks
	last time.Duration // when a peer last started with a folder after such a step
}

// noteStep is called when a host's wall clock is set.
func (g *guesses) noteStep(h *Host, step time.Duration) {
	if h.disk != nil && h.run > 0 {
		g.most += step.Abs()
	}
}

func (g *guesses) noteStart(h *Host) {
	if h.disk != nil && h.run > 1 && g.most > 0 {
		g.last = h.w.Now()
	}
}

// datesOf is the range of times at which a message may seem to have been published. No peer dates a saved message after its own start.
func (g *guesses) datesOf(m *Message) (earliest, latest time.Duration) {
	if m.At >= g.last {
		return m.accepted(), m.At
	}
	wrongBy := readGoesByGuess.margin(g.most)
	return m.accepted() - wrongBy, min(m.At+wrongBy, g.last)
}
