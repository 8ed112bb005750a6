package watch

import (
	"reflect"
	"slices"

	"hearsay/lab/fleet"
)

// The outcomes of a healing in which a peer did not get all the links that it opens: package overlay's words.
const (
	healSaturated = "saturated"
	healAlone     = "alone"
)

// Made returns the number of the newest fault that the fleet made as did, or 0. Call it right after Fleet.Do: the number
// stays with that fault, even if the same is done again.
func (m *Model) Made(did fleet.Fault) int {
	for _, f := range slices.Backward(m.faults.list) {
		did.Beside = f.did.Beside // the fleet adds it
		if reflect.DeepEqual(f.did, did) {
			return f.Number
		}
	}
	return 0
}

// FaultNumber returns the fault of that number, or nil if it is not remembered.
func (m *Model) FaultNumber(number int) *Fault { return m.faults.at(number) }

// Aftermath returns what is known so far of how the mesh took a fault.
func (m *Model) Aftermath(f *Fault) Aftermath {
	a := Aftermath{Kind: f.Kind, Peers: len(f.Peers), Cut: f.Cut, WasCut: f.wasCut, Paused: f.paused, Severed: f.severed, Recovery: f.Recovery}
	a.late = f.Observed && (f.Healed == 0 || !f.dated())
	outcomes := map[int]string{} // of each peer's last healing
	for _, number := range f.Heals {
		if h := m.heals.at(number); h != nil {
			outcomes[h.Peer] = h.Outcome
		}
	}
	for _, outcome := range outcomes {
		switch outcome {
		case healSaturated:
			a.Saturated++
		case healAlone:
			a.Alone++
		}
	}
	return a
}

// described fills in the Text of copies of faults.
func (m *Model) described(list []Fault) []Fault {
	if m.nodes {
		return list // nothing tells how nodes take a fault
	}
	for i := range list {
		list[i].Text = m.Aftermath(&list[i]).String()
	}
	return list
}
