package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/peer/node"
)

type place struct {
	fleet.Peer
	seen   bool // the fleet told of it, in Peers or by an event
	runs   []run
	pauses timeline[bool]
	ends   map[string]*end // its links, by the far peer's ID
	lost   ring[lostLink]
	root   string // that it follows
	said   status
	disk   bool // it says that it has a data folder

	left      bool // its last run said goodbye, and no other is expected
	shielded  bool // it was started so that it cannot be dialled
	unreached bool // a peer dialled it back, and it did not answer
}

type run struct {
	number       int
	id           string
	began, ended time.Time // ended is zero while it lives
	how          string    // it ended: kill, stop, crash, silence
	killedAt     time.Time // when it was about to be killed, which may take a while; or zero
	linked       time.Time // when its first link came up; or zero
	upBy         time.Time // when it began at the latest, by its own word; or zero
}

type runRef struct{ number, run int }

// status is what we keep of what a peer says of itself.
type status struct {
	at      time.Time // when it was asked; zero while it never answered
	slots   node.SlotStatus
	evicted uint64 // of the messages that it said or delivered, the oldest: it keeps them no longer
	values  int    // in its table
	mqtt    *MQTTView
}

// end is one end of a link: what the peer there says of it.
type end struct {
	out   bool // it dialled
	eager bool
	since time.Time
	told  time.Time // when an event last told of eager
	rtt   time.Duration
}

type lostLink struct {
	far   string
	at    time.Time
	eager bool

	out    bool   // the peer had dialled it, and so replaces it
	reason string // empty if it is not known
}

func (p *place) called() string {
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
func (p *place) pausedAt(t time.Time) *spell {
	return p.pauses.spell(t, func(paused bool) bool { return paused })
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
	if p.shielded || p.said.slots.Serve < p.said.slots.Links {
		return true
	}
	if !p.unreached || !p.running() {
		return false
	}
	for _, e := range p.ends {
		if !e.out {
			return false
		}
	}
	return true
}
