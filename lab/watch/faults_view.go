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

// numberOf returns the number of the newest fault that the fleet made as did, or 0.
func (fl *faultLog) numberOf(did fleet.Fault) int {
	for _, f := range slices.Backward(fl.faults.list) {
		did.Beside = f.did.Beside // the fleet adds it
		if reflect.DeepEqual(f.did, did) {
			return f.Number
		}
	}
	return 0
}

// at returns the fault of that number, or nil if it is not remembered.
func (fl *faultLog) at(number int) *Fault { return fl.faults.at(number) }

// aftermath returns what is known so far of how the mesh took a fault.
func (fl *faultLog) aftermath(f *Fault) Aftermath {
	a := Aftermath{Kind: f.Kind, Peers: len(f.Peers), Cut: f.Cut, WasCut: f.wasCut, Paused: f.paused, Severed: f.severed, Recovery: f.Recovery}
	a.late = f.Observed && (f.Healed == 0 || !f.dated())
	outcomes := map[int]string{} // of each peer's last healing
	for _, number := range f.Heals {
		if h := fl.heals.at(number); h != nil {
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
func (fl *faultLog) described(list []Fault) []Fault {
	if fl.env.nodes {
		return list // nothing tells how nodes take a fault
	}
	for i := range list {
		list[i].Text = fl.aftermath(&list[i]).String()
	}
	return list
}

// named is the newest fault that people write like that, or nil.
func (fl *faultLog) named(what string) *Fault {
	for i := len(fl.faults.list) - 1; i >= 0; i-- {
		if f := &fl.faults.list[i]; f.What == what {
			return f
		}
	}
	return nil
}

// last returns so many of the newest faults and heals.
func (fl *faultLog) last(faults, heals int) ([]Fault, []Heal) {
	return fl.described(fl.faults.last(faults)), fl.heals.last(heals)
}

// changed returns the faults and heals that have changed since the last call.
func (fl *faultLog) changed() ([]Fault, []Heal) {
	return fl.described(fl.faults.changed()), fl.heals.changed()
}

// addFigures fills in the times of the newest recovery. Meshed must be filled in already.
func (fl *faultLog) addFigures(f *Figures) {
	f.FlowedMS = fl.flowedMS
	f.HealedMS = fl.healedMS
	if !f.Meshed || fl.env.nodes { // nodes have no links to heal
		f.HealedMS = -1
	}
}
