package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/peer/node"
)

// place is a peer's number in the fleet, with all its runs. Only the roster changes it.
type place struct {
	fleet.Peer
	seen   bool            // the fleet has told of the peer, in its list or by an event
	runs   []run           // the newest MaxRuns runs, the present one last
	pauses timeline[bool]  // whether the peer was paused, now and in the past
	ends   map[string]*end // the peer's ends of its links, by the far peer's ID
	lost   ring[lostLink]  // the links that the peer lost last
	root   string          // the ID of the root that the peer follows; empty if it is unknown
	status status          // what the present run reported last
	disk   bool            // the peer reports that it has a data folder

	left               bool // the last run said goodbye, and no other is expected
	startedUnreachable bool // the peer was started so that it cannot be dialled
	dialBackFailed     bool // another peer dialled it back, and got no answer
}

// run is one life of the peer in a place.
type run struct {
	number   int       // counts the runs of a place, from 1
	id       string    // the run's peer ID; empty while it is unknown
	began    time.Time // when the run began at the earliest
	upBy     time.Time // when the run began at the latest, by its own status; zero without one
	linkedAt time.Time // when the run's first link came up; zero if none has
	killedAt time.Time // when the lab began to kill the run, which may take a while; zero if it has not
	ended    time.Time // when the run ended; zero while it lives
	endedBy  string    // how the run ended: kill, stop, crash, silence or left; empty if that is unknown
}

// runRef names a run by the numbers of its place and of itself. The zero value names none.
type runRef struct{ number, run int }

// status is what we keep of what a peer says of itself.
type status struct {
	at      time.Time       // when the peer was asked; zero if it has never answered
	slots   node.SlotStatus // how many links the peer opens and serves
	evicted uint64          // how many of the oldest messages the run's log has dropped
	values  int             // how many values the peer's table has
	mqtt    *MQTTView       // the peer's MQTT server; nil if it has none
}

// end is one end of a link: what the peer there says of it.
type end struct {
	out     bool          // this peer dialled the link
	eager   bool          // this peer pushes payload over the link
	since   time.Time     // when the link came up
	eagerAt time.Time     // when an event last set eager
	rtt     time.Duration // the round trip; zero if it is unknown
}

// lostLink is an end that a peer has lost.
type lostLink struct {
	far    string    // the far peer's ID
	at     time.Time // when the link ended
	eager  bool      // the peer pushed payload over the link
	out    bool      // the peer had dialled the link, and so replaces it
	reason string    // why the link ended; empty if that is unknown
}

func (p *place) displayName() string {
	if p.Name != "" {
		return p.Name
	}
	return "peer-" + itoa(p.Number)
}

func (p *place) running() bool { return p.Alive && !p.Paused }

func (p *place) current() *run {
	if len(p.runs) == 0 {
		return nil
	}
	return &p.runs[len(p.runs)-1]
}

// runAt is the run that lived at t, or nil.
func (p *place) runAt(t time.Time) *run {
	for i := len(p.runs) - 1; i >= 0; i-- {
		if r := &p.runs[i]; !r.began.After(t) {
			if r.ended.IsZero() || r.ended.After(t) {
				return r
			}
			return nil
		}
	}
	return nil
}

// pausedAt is the pause that went on at t, or nil.
func (p *place) pausedAt(t time.Time) *period {
	return p.pauses.period(t, func(paused bool) bool { return paused })
}

// lostBefore is the newest eager link that was lost within that time before t, or nil.
func (p *place) lostBefore(t time.Time, within time.Duration) *lostLink {
	for _, l := range slices.Backward(p.lost.list) {
		if l.eager && !l.at.After(t) && t.Sub(l.at) <= within {
			return &l
		}
	}
	return nil
}

// unreachable reports whether the peer takes links and serves none: it was started so, it says so itself, or no peer could
// dial it back. An incoming link proves the contrary.
func (p *place) unreachable() bool {
	if p.startedUnreachable || p.status.slots.Serve < p.status.slots.Links {
		return true
	}
	if !p.dialBackFailed || !p.running() {
		return false
	}
	for _, e := range p.ends {
		if !e.out {
			return false
		}
	}
	return true
}
