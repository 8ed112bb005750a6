package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// One `docker compose up --scale` starts or stops its containers over many seconds, and nothing
// tells the lab when it has finished. So peers that join one after the other are one fault until
// its trace is written, and that trace waits for more of them. The same holds for peers that say
// goodbye. Kills and crashes are not gathered like this, since each has a recovery to be timed.

const (
	// nextJoinAtLeast is how long a trace waits for the next new peer. It allows for a start that takes
	// Compose a few seconds, and for the second that the lab needs to see it.
	nextJoinAtLeast = 6 * time.Second
	// nextGoodbyeAtLeast is shorter, because Compose signals all its containers at once. So the stops
	// that a person types one after the other are separate faults.
	nextGoodbyeAtLeast = 2 * time.Second
	// nextPeerFactor times the longest interval so far is the wait on a machine that has proved
	// slower than that. No wait exceeds traceWithin.
	nextPeerFactor = 3
)

// scales reports whether the fault consists of peers that others have started or stopped.
func (f *Fault) scales() bool { return f.Observed && (f.Kind == fleet.Start || f.Kind == fleet.Stop) }

// stalls reports whether the fault may be only a peer that answered late. That is common while a
// machine starts many containers.
func (f *Fault) stalls() bool {
	return f.Observed && (f.Kind == fleet.Pause || f.Kind == fleet.Resume)
}

// removes reports whether the fault has ended a peer. All other peers are its survivors.
func (f *Fault) removes(peer int) bool { return f.deadly() && slices.Contains(f.Peers, peer) }

// gathering reports whether the next peer that joins or leaves would still belong to f.
func (fl *faultLog) gathering(f *Fault) bool {
	if !f.scales() || f.Traced || fl.env.now.Sub(f.knownAt) >= traceWithin {
		return false
	}
	for number := f.Number + 1; number <= fl.newest; number++ {
		if other := fl.at(number); other != nil && other.changesLinks() && !other.stalls() {
			return false
		}
	}
	return true
}

// expectsMore reports whether the trace of f must wait for further peers.
func (fl *faultLog) expectsMore(f *Fault) bool {
	waited := fl.env.now.Sub(f.knownAt)
	switch {
	case fl.env.foreign:
		return false
	case !fl.gathering(f):
		return fl.isBeingUndone(f)
	case waited < nextPeerFactor*f.longestInterval:
		return true
	case f.Kind == fleet.Start:
		// A new peer is a visitor until the lab has attached to it.
		return waited < nextJoinAtLeast || fl.roster.visitedSince(f.at)
	}
	return waited < nextGoodbyeAtLeast || fl.roster.someoneIsLeaving()
}

// noteGathered records that one more peer has joined or left at the given time.
func (fl *faultLog) noteGathered(f *Fault, at time.Time) {
	f.longestInterval = max(f.longestInterval, fl.env.now.Sub(f.knownAt))
	f.gatheredAt = later(f.gatheredAt, at)
	if n := len(f.rests); n > 0 && f.rests[n-1].until.IsZero() {
		f.rests[n-1].until = at.Add(-causeSlack)
	}
}

// rest is a time in which the mesh had recovered from a fault, whose trace only waited for the next
// peer. Until is zero if none has followed.
type rest struct{ from, until time.Time }

// draft is the result and the trace of a fault as they were when the mesh came to rest. They stand
// unless the fault gains a peer, so nothing else that happens during the wait changes them.
type draft struct {
	result Aftermath
	spans  []faultSpan
}

// noteRest begins a rest, unless one is going on. Each of the fault's peers leads to at most one.
func (fl *faultLog) noteRest(f *Fault, d *draft) {
	f.draft = d
	if n := len(f.rests); n == 0 || !f.rests[n-1].until.IsZero() {
		f.rests = append(f.rests, rest{from: fl.env.now})
	}
}

// isRoutine reports whether a dial to the peer far is no reaction to f, because it began during a
// rest. Peers also replace links without any fault. The lab sees a new peer late, so the first dials
// of that peer fall into the rest before it.
func (f *Fault) isRoutine(dial *move, far int) bool {
	ofNewPeer := slices.Contains(f.Peers, dial.peer) || slices.Contains(f.Peers, far)
	return slices.ContainsFunc(f.rests, func(r rest) bool {
		return dial.start.After(r.from) && (r.until.IsZero() || dial.start.Before(r.until) && !ofNewPeer)
	})
}

// beganFor returns when a fault began for the peer with that ID. Peers that leave one after the
// other each have their own beginning, so that the pauses between them do not count as recovery.
func (fl *faultLog) beganFor(f *Fault, id string) time.Time {
	if !f.scales() {
		return f.at
	}
	began := fl.roster.endOf(id)
	for _, n := range f.notices {
		if n.far == id {
			began = earlier(began, n.at)
		}
	}
	return later(f.at, began)
}

// dropNoticesOfRemoved forgets the links that a peer lost before the same fault ended it too.
func (f *Fault) dropNoticesOfRemoved() {
	f.notices = slices.DeleteFunc(f.notices, func(n notice) bool { return f.removes(n.peer) })
	f.lastNoticeAt = time.Time{}
	for _, n := range f.notices {
		f.lastNoticeAt = later(f.lastNoticeAt, n.at)
	}
}
