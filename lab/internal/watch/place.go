package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// place is a numbered slot in the fleet, such as peer 3. It keeps the history of all processes (runs) that have filled
// the slot, across restarts. Only the roster changes it.
type place struct {
	fleet.Peer
	seen   bool            // the fleet has reported the peer, in its list or in an event
	runs   []run           // the newest MaxRuns runs, the present one last
	pauses timeline[bool]  // whether the peer was paused, now and in the past
	ends   map[string]*end // the peer's ends of its links, by the far peer's ID
	lost   ring[lostLink]  // the links that the peer lost most recently
	root   string          // the ID of the root that the peer follows; empty if it is unknown
	status status          // the last status of the current run
	disk   bool            // the peer reports that it has a data folder

	caughtUp string // see PeerView.CaughtUp

	left               bool // the last run shut down gracefully, and no restart is expected
	joining            bool // the mesh has not been whole since the lab learned of the current run
	startedUnreachable bool // the peer was deliberately started so that it cannot be dialled
	dialBackFailed     bool // another peer dialled this peer back, and got no answer
}

// run is the lifetime of one peer process, from its start to its end. A restart begins a new run.
type run struct {
	number   int       // counts the runs of a place, from 1
	id       string    // the run's peer ID; empty while it is unknown
	began    time.Time // a lower bound for the run's start time
	upBy     time.Time // an upper bound for the run's start time, from its status; zero without a status
	visited  time.Time // since when the lab took the process for a visitor; zero if it never did
	linkedAt time.Time // when the run's first link came up; zero if none has
	killedAt time.Time // when the lab began to kill the run, which may take a while; zero if it has not
	ended    time.Time // when the run ended; zero while it lives
	endedBy  string    // how the run ended: kill, stop, crash, silence or left; empty if that is unknown
}

// runRef identifies one lifetime of a peer process. For example, {3, 2} is peer 3 after its first restart. The zero
// value means none.
type runRef struct{ number, run int }

// status holds the fields that the Model keeps from a peer's status.
type status struct {
	at      time.Time       // when the peer was asked; zero if it has never answered
	slots   node.SlotStatus // how many links the peer opens and serves
	evicted uint64          // how many of the oldest messages the run's log has dropped
	values  int             // how many values the peer's table has
	mqtt    *MQTTView       // the peer's MQTT server; nil if it has none
}

// end is one end of a link, as reported by the peer at that end.
type end struct {
	out     bool          // this peer dialled the link
	eager   bool          // this peer pushes payload over the link
	since   time.Time     // when the link came up
	eagerAt time.Time     // when an event last set eager
	rtt     time.Duration // the round-trip time; zero if it is unknown
}

// lostLink is a link end that a peer has lost.
type lostLink struct {
	far    string    // the remote peer's ID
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

// restarted reports whether the current run is a new process in place of one that the lab has seen.
func (p *place) restarted() bool {
	n := len(p.runs)
	return n > 1 && p.runs[n-2].id != "" && p.runs[n-2].id != p.ID
}

// ranUnseen reports whether the process of p.runs[i], which the lab met after t, was already running at t.
func (p *place) ranUnseen(i int, t time.Time) bool {
	r := &p.runs[i]
	returned := i > 0 && r.id != "" && p.runs[i-1].id == r.id
	return returned || !r.visited.IsZero() && r.visited.Before(t)
}

// processPredates reports whether the lab knew the process of p.runs[i] before t.
func (p *place) processPredates(i int, t time.Time) bool {
	for i > 0 && p.runs[i].id != "" && p.runs[i-1].id == p.runs[i].id {
		i--
	}
	first := &p.runs[i]
	return first.began.Before(t) || !first.visited.IsZero() && first.visited.Before(t)
}

// runAt returns the run that was alive at t, or nil.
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

// pausedAt returns the pause that includes t, or nil.
func (p *place) pausedAt(t time.Time) *period {
	return p.pauses.period(t, func(paused bool) bool { return paused })
}

// lostBefore returns the newest eager link that was lost at most within before t, or nil.
func (p *place) lostBefore(t time.Time, within time.Duration) *lostLink {
	for _, l := range slices.Backward(p.lost.list) {
		if l.eager && !l.at.After(t) && t.Sub(l.at) <= within {
			return &l
		}
	}
	return nil
}

// unreachable reports whether the peer dials others but cannot be dialled itself. That is the case if it was started
// that way, if it accepts fewer links than it dials, or if another peer has failed to dial it back. An incoming link
// overrides a failed dial-back.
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
