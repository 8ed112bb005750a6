package network

// This file lets the nemesis cut or hold single links, in one direction. The faults of package fleet cannot express that.

// link is the way from one node to another.
type link struct{ from, to int }

// Gate says what a link does with a message that is due.
type Gate uint8

const (
	gateOpen Gate = iota
	GateCut       // The message is dropped.
	GateHeld      // The message waits until the gate changes. It counts toward its sender's MaxBacklog.
)

func (m *flight) link() link { return link{m.src, m.to} }

// SetGate changes a link, and then delivers or drops the messages that it was holding.
func (net *Network) SetGate(from, to int, g Gate) {
	l := link{from, to}
	net.gates[l] = g
	if g == gateOpen {
		delete(net.gates, l)
	}
	net.passOn(net.takeHeld(l))
}

// IsHolding reports whether any message waits at a link.
func (net *Network) IsHolding(from, to int) bool { return len(net.held[link{from, to}]) > 0 }

// Detain takes the messages that a link is holding, so that later ones can overtake them. The
// caller must call passOn, which lets them arrive at their gate again.
func (net *Network) Detain(from, to int) (passOn func()) {
	held := net.takeHeld(link{from, to})
	return func() { net.passOn(held) }
}

// takeHeld removes the messages that a link is holding. The caller must give them to passOn.
func (net *Network) takeHeld(l link) []*flight {
	held := net.held[l]
	delete(net.held, l)
	return held
}

// passOn lets messages that were held arrive at their gate again.
func (net *Network) passOn(held []*flight) {
	for _, m := range held {
		m.port.flyingBytes -= m.size()
		net.arrive(m)
	}
}

// drops reports whether a partition or the nemesis drops the messages of a link.
func (net *Network) drops(l link) bool {
	return net.h.Faults.Apart(l.from, l.to) || net.gates[l] == GateCut
}

// connected reports whether messages pass between two nodes in both directions.
func (net *Network) connected(a, b int) bool {
	gates := net.gates
	return !net.h.Faults.Apart(a, b) && gates[link{a, b}] == gateOpen && gates[link{b, a}] == gateOpen
}

// HasGates reports whether any link is cut or held.
func (net *Network) HasGates() bool { return len(net.gates) > 0 }
