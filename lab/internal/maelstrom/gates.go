package maelstrom

// This file lets the nemesis cut or hold single links, in one direction. The faults of package fleet cannot express that.

// link is the way from one node to another.
type link struct{ from, to int }

// gate says what a link does with a message that is due.
type gate uint8

const (
	gateOpen gate = iota
	gateCut       // The message is dropped.
	gateHeld      // The message waits until the gate changes. It counts toward its sender's MaxBacklog.
)

func (m *flight) link() link { return link{m.src, m.to} }

// setGate changes a link, and then delivers or drops the messages that it was holding.
func (c *Cluster) setGate(l link, g gate) {
	net := &c.network
	net.gates[l] = g
	if g == gateOpen {
		delete(net.gates, l)
	}
	c.passOn(c.takeHeld(l))
}

func (c *Cluster) isHolding(l link) bool { return len(c.network.held[l]) > 0 }

// takeHeld removes the messages that a link is holding, so that later ones can overtake them. The caller must give them to
// passOn.
func (c *Cluster) takeHeld(l link) []*flight {
	held := c.network.held[l]
	delete(c.network.held, l)
	return held
}

// passOn lets messages that were held arrive at their gate again.
func (c *Cluster) passOn(held []*flight) {
	for _, m := range held {
		m.from.flyingBytes -= m.size()
		c.arrive(m)
	}
}

// drops reports whether a partition or the nemesis drops the messages of a link.
func (c *Cluster) drops(l link) bool {
	return c.network.faults.Apart(l.from, l.to) || c.network.gates[l] == gateCut
}

// connected reports whether messages pass between two nodes in both directions.
func (c *Cluster) connected(a, b int) bool {
	gates := c.network.gates
	return !c.network.faults.Apart(a, b) && gates[link{a, b}] == gateOpen && gates[link{b, a}] == gateOpen
}
