package watch

import (
	"net"
	"slices"
	"strconv"
	"time"

	"hearsay/internal/core/wire"
)

// roster knows each peer: its restarts, and what it reports about itself and its links. It does not compare the reports
// of different peers, which is the job of topology. This file has the roster's queries, and roster_input.go has its
// updates.
//
// Invariant: places[i].Number is i+1. An entry is never removed, so other code may keep its number or a pointer to it.
type roster struct {
	env *environment

	places    []*place          // all places, in the order of their numbers
	runs      map[string]runRef // the runs that are remembered, by their peer IDs
	startedAt time.Time         // when the newest run began
}

func newRoster(env *environment) *roster { return &roster{env: env, runs: map[string]runRef{}} }

// all returns the places in the order of their numbers.
func (ros *roster) all() []*place { return ros.places }

// runOf returns the run that has a peer ID, or zero.
func (ros *roster) runOf(id string) runRef { return ros.runs[id] }

func (ros *roster) lastStart() time.Time { return ros.startedAt }

func (ros *roster) known(number int) *place {
	if number < 1 || number > len(ros.places) {
		return nil
	}
	return ros.places[number-1]
}

func (ros *roster) numberOf(id string) int { return ros.runs[id].number }

// name returns a peer's display name. A peer outside the fleet is called "an unknown peer". Other users may run peers on the same
// network.
func (ros *roster) name(number int) string {
	if p := ros.known(number); p != nil {
		return p.displayName()
	}
	return "an unknown peer"
}

func (ros *roster) farName(id string) string {
	if n := ros.numberOf(id); n > 0 {
		return ros.name(n)
	}
	return "an unknown peer (" + id[:min(len(id), 8)] + ")"
}

// foundName returns the name of the remote peer in a span's attributes, or its address if the name is not known yet.
func (ros *roster) foundName(a attrs) string {
	if n := ros.numberOf(a.text(attrPeer)); n > 0 {
		return ros.name(n)
	}
	if name := a.text(attrPeerName); name != "" {
		return name
	}
	if addr := a.text(attrAddr); addr != "" {
		return net.JoinHostPort(addr, itoa(int(a.number(attrPort))))
	}
	return ""
}

func (ros *roster) publisherName(msg *message) string {
	if msg.origin.number > 0 {
		return ros.name(msg.origin.number)
	}
	return msg.originName
}

// publisher returns the run that published a message, or nil if that run is unknown or no longer remembered.
func (ros *roster) publisher(msg *message) *run {
	if p := ros.known(msg.origin.number); p != nil {
		if i := slices.IndexFunc(p.runs, func(r run) bool { return r.number == msg.origin.run }); i >= 0 {
			return &p.runs[i]
		}
	}
	return nil
}

// fromVisitor reports whether msg was published by a visitor, which is a peer that the lab did not start. The lab
// learns of such a message only from its deliveries.
func (ros *roster) fromVisitor(msg *message) bool {
	p := ros.known(msg.origin.number)
	return p != nil && p.Visitor
}

func (ros *roster) running() (n int) {
	for _, p := range ros.places {
		if p.running() {
			n++
		}
	}
	return n
}

// follows returns the number of the peer that p regards as the root of the broadcast tree. It returns 0 if that peer is
// unknown or has restarted since.
func (ros *roster) follows(p *place) int {
	r := ros.runs[p.root]
	if q := ros.known(r.number); q == nil || q.Run != r.run {
		return 0
	}
	return r.number
}

func (ros *roster) hasDisk(p *place) bool { return ros.env.cfg.Data || p.disk }

// linkedRuns returns the runs that have had a link, sorted by the time of their first link.
func (ros *roster) linkedRuns() (list []*run) {
	for _, p := range ros.places {
		for i := range p.runs {
			if !p.runs[i].linkedAt.IsZero() {
				list = append(list, &p.runs[i])
			}
		}
	}
	slices.SortFunc(list, func(a, b *run) int { return a.linkedAt.Compare(b.linkedAt) })
	return list
}

func (ros *roster) lostSince(number int, t time.Time) (numbers []int) {
	if p := ros.known(number); p != nil {
		for _, l := range p.lost.list {
			if n := ros.numberOf(l.far); n > 0 && !l.at.Before(t) {
				numbers = append(numbers, n)
			}
		}
	}
	return numbers
}

// earlyNotices returns the link losses that neighbors reported before the lab learned that the peer had ended.
func (ros *roster) earlyNotices(p *place, at time.Time) (list []notice) {
	if p.Paused {
		return nil // the peer lost its links because of the pause
	}
	for _, q := range ros.places {
		if q == p || !q.running() || q.ends[p.ID] != nil {
			continue
		}
		for _, l := range slices.Backward(q.lost.list) {
			if l.far != p.ID {
				continue
			}
			// If the peer itself reported the loss of this link, the link ended before the peer did, for another reason.
			endedWithIt := p.ends[q.ID] != nil || l.reason == string(wire.ReasonGoodbye)
			if endedWithIt && at.Sub(l.at) < announcedFor {
				list = append(list, notice{q.Number, l})
			}
			break
		}
	}
	return list
}

// recentTimeouts returns the links to p that timed out before the lab learned that p was silent.
func (ros *roster) recentTimeouts(p *place, at time.Time) (list []notice) {
	for _, q := range ros.places {
		for _, l := range q.lost.list {
			timedOut := l.far == p.ID && l.reason == string(wire.ReasonTimeout) && at.Sub(l.at) < announcedFor
			if timedOut && q.running() && q.ends[p.ID] == nil {
				list = append(list, notice{q.Number, l})
			}
		}
	}
	return list
}

// linkedToUnknown reports whether a running peer has gained a link, after the given time, to a peer
// that the lab has not identified yet.
func (ros *roster) linkedToUnknown(after time.Time) bool {
	for _, p := range ros.places {
		for far, e := range p.ends {
			if p.running() && e.since.After(after) && ros.numberOf(far) == 0 {
				return true
			}
		}
	}
	return false
}

// visitedSince reports whether a living visitor has arrived after the given time.
func (ros *roster) visitedSince(t time.Time) bool {
	return slices.ContainsFunc(ros.places, func(p *place) bool {
		return p.Visitor && p.seen && p.Alive && p.Started.After(t)
	})
}

// someoneIsLeaving reports whether a peer has said goodbye to a neighbor, but has not ended yet.
func (ros *roster) someoneIsLeaving() bool {
	for _, p := range ros.places {
		for _, l := range p.lost.list {
			far := ros.known(ros.numberOf(l.far))
			if l.reason == string(wire.ReasonGoodbye) && far != nil && far.running() && far.ID == l.far {
				return true
			}
		}
	}
	return false
}

// endOf returns when the run with that peer ID ended. It is zero if the run lives, or is unknown.
func (ros *roster) endOf(id string) time.Time {
	ref := ros.runs[id]
	if p := ros.known(ref.number); p != nil {
		if i := slices.IndexFunc(p.runs, func(r run) bool { return r.number == ref.run }); i >= 0 {
			return p.runs[i].ended
		}
	}
	return time.Time{}
}

// endedBefore reports whether the run with that peer ID had ended before t.
func (ros *roster) endedBefore(id string, t time.Time) bool {
	ended := ros.endOf(id)
	return !ended.IsZero() && ended.Before(t)
}

// isVacant reports whether a place has never had a peer, or its peer has left.
func (ros *roster) isVacant(number int) bool {
	p := ros.known(number)
	return p == nil || p.current() == nil || p.left
}

type Life struct {
	Peer, Run      int
	ID, How        string
	Started, Ended time.Time // Ended is zero while the run is alive
	Unreachable    bool
}

func (ros *roster) lives() (list []Life) {
	for _, p := range ros.places {
		for _, r := range p.runs {
			list = append(list, Life{p.Number, r.number, r.id, r.endedBy, r.began, r.ended, p.unreachable()})
		}
	}
	slices.SortStableFunc(list, func(a, b Life) int { return a.Started.Compare(b.Started) })
	return list
}

func itoa(n int) string { return strconv.Itoa(n) }
