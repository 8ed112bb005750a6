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

	did     fleet.Fault   // the fault as the fleet made it; zero if it did not
	at      time.Time     // when the fault began
	span    SpanRef       // the fault's own span; zero if faults get none
	network fleet.Network // the network just after the fault
	wasCut  bool          // the network was cut before the fault
	paused  bool          // a peer stayed paused through the fault
	severed int           // how many links ended with its peers, also those of which no end is left to notice

	neighbors    map[int]bool     // the peers that Neighbors counts
	unnoticed    map[lostEnd]bool // the ends of links that the fault breaks, at peers that have not noticed yet
	notices      []notice         // the ends whose loss their peers have noticed
	lastNoticeAt time.Time        // the time of the latest notice; zero if there is none
}

// Recovery is how the mesh took a fault. Times are milliseconds since the fault; negative is unknown.
type Recovery struct {
	Neighbors int     `json:"neighbors"`  // peers that were linked to those that it hit, and can notice
	Links     int     `json:"links"`      // that it ended
	Noticed   float64 `json:"noticed_ms"` // until the last of these neighbors knew
	Slots     float64 `json:"slots_ms"`   // until the last healing that it caused had ended, with new links or without
	Healed    float64 `json:"healed_ms"`  // until the mesh was whole again, or each side of it that is cut off on purpose
	Flowed    float64 `json:"flowed_ms"`  // until the first message that was published after it was at every peer that can have it
}

// Unknown is how the mesh takes a fault that was just made.
var Unknown = Recovery{Noticed: -1, Slots: -1, Healed: -1, Flowed: -1}

// lostEnd names an end of a link that a fault breaks.
type lostEnd struct {
	at  int    // the number of the peer that has the end
	far string // the far peer's ID
}

// notice is a neighbor's loss of a link to a fault.
type notice struct {
	peer int
	lostLink
}

// take notes that a neighbor has noticed the fault.
func (f *Fault) take(n notice) {
	f.lastNoticeAt = later(f.lastNoticeAt, n.at)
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

// changesLinks reports whether the fault changes which peers are linked.
func (f *Fault) changesLinks() bool { return f.Kind != fleet.Delay && f.Kind != fleet.Loss }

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
