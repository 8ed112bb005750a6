package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// crash is the fault of a peer that ended by itself.
const crash fleet.FaultKind = "crash"

// silence is the fault of a peer that the lab can no longer reach. It may still run.
const silence fleet.FaultKind = "silence"

// Fault is a fault, and how the mesh took it.
type Fault struct {
	Number int             `json:"n"`
	At     float64         `json:"at"`
	Kind   fleet.FaultKind `json:"kind"` // the fleet's, crash or silence
	What   string          `json:"what"` // as a person would type it
	Peers  []int           `json:"peers"`
	Cut    bool            `json:"cut"` // since it, or still, the network is cut: then only each side can be whole
	Recovery
	Heals []int  `json:"heals"` // the healings that it caused
	Trace string `json:"trace"`
	Text  string `json:"text"` // how the mesh took it so far: see Aftermath

	Traced   bool `json:"traced,omitempty"`   // Trace is written, which waits for the recovery
	Observed bool `json:"observed,omitempty"` // the lab did not make it, and only saw its effect
	Leave    bool `json:"leave,omitempty"`    // the lab has stopped the peers to make the mesh smaller

	did     fleet.Fault // as the fleet made it; zero if it did not
	wasCut  bool        // the network was cut before it
	paused  bool        // a peer stayed paused through it
	severed int         // links that it ended by ending peers, also those of which no end is left to notice
	at      time.Time
	lost    map[lostEnd]bool // ends of links that it breaks, at peers that have not noticed
	near    map[int]bool     // the Neighbors
	last    time.Time        // when one of them noticed; zero if none has
	span    SpanRef
	notices []notice      // the ends of links that were lost to it
	network fleet.Network // as it made it
}

// Recovery is how the mesh took a fault. Times are milliseconds since the fault; negative is unknown.
type Recovery struct {
	Neighbors int     `json:"neighbors"`  // peers that were linked to those that it hit, and can notice
	Links     int     `json:"links"`      // that it ended
	Noticed   float64 `json:"noticed_ms"` // until the last of these neighbors knew
	Slots     float64 `json:"slots_ms"`   // until the last healing that it caused had ended, with new links or without
	Healed    float64 `json:"healed_ms"`  // until the mesh was whole again, or each side of it that is cut off on purpose
	Flowed    float64 `json:"flowed_ms"`  // until the first message that was said after it was at every peer that can have it
}

// Unknown is how the mesh takes a fault that was just made.
var Unknown = Recovery{Noticed: -1, Slots: -1, Healed: -1, Flowed: -1}

type lostEnd struct {
	at  int
	far string
}

// notice is a neighbor's loss of a link to a fault.
type notice struct {
	peer int
	lostLink
}

// take notes that a neighbor has noticed the fault.
func (f *Fault) take(n notice) {
	f.last = later(f.last, n.at)
	f.notices = append(f.notices, n)
}

// done reports whether the fault has taken effect, as far as events tell.
func (f *Fault) done(ros *roster) bool {
	for _, n := range f.Peers {
		p := ros.known(n)
		if p == nil {
			return false // a newcomer that no event has told of yet
		}
		ok := true
		switch f.Kind {
		case fleet.Kill, fleet.Stop, crash, silence:
			ok = !p.Alive || p.Started.After(f.at)
		case fleet.Start:
			ok = p.Alive && !p.Started.Before(f.at.Add(-causeSlack))
		case fleet.Pause:
			ok = !p.running() || len(p.pauses) > 0 && !p.pauses[len(p.pauses)-1].from.Before(f.at)
		case fleet.Resume:
			ok = !p.Paused
		}
		if !ok {
			return false
		}
	}
	return true
}

// dated reports whether the lab knows when the fault began. It gives up a silent peer long after that.
func (f *Fault) dated() bool { return f.Kind != silence }

// shakes reports whether the fault changes which peers are linked.
func (f *Fault) shakes() bool { return f.Kind != fleet.Delay && f.Kind != fleet.Loss }

// deadly reports whether the fault ends peers, and cuts whether it cuts the network.
func (f *Fault) deadly() bool { return deadly(f.Kind) }
func (f *Fault) cuts() bool   { return f.Kind == fleet.Partition || f.Kind == fleet.Isolate }

func deadly(k fleet.FaultKind) bool {
	return k == fleet.Kill || k == fleet.Stop || k == crash || k == silence
}

// breaks reports whether the fault ends a link between two peers, of which the first can notice.
func (f *Fault) breaks(near, far int) bool {
	if f.cuts() {
		return f.network.Apart(near, far)
	}
	return (f.deadly() || f.Kind == fleet.Pause) && slices.Contains(f.Peers, far) && !slices.Contains(f.Peers, near)
}

// leaves reports whether the fault is only that peers said goodbye.
func (f *Fault) leaves() bool { return f.Observed && f.Kind == fleet.Stop }
