package watch

import (
	"maps"
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// placeOrNew returns the place with the given number, and creates it if necessary. It returns nil if the number is out of
// range.
func (ros *roster) placeOrNew(number int) *place {
	if number < 1 || number > MaxPlaces {
		return nil
	}
	for len(ros.places) < number {
		p := &place{Peer: fleet.Peer{Number: len(ros.places) + 1}, ends: map[string]*end{}}
		p.lost.limit = maxLost
		ros.places = append(ros.places, p)
	}
	return ros.places[number-1]
}

// takeName records the name of a peer in the fleet's list, and returns its place. It returns nil if the number is out of
// range.
func (ros *roster) takeName(listed fleet.Peer) *place {
	p := ros.placeOrNew(listed.Number)
	if p != nil {
		p.seen = true
		p.Name = listed.Name
	}
	return p
}

// takeLiveness copies a peer's liveness from the fleet's list of peers. Use it only for a process that no event has
// reported yet, because the list may be older than the events.
func (ros *roster) takeLiveness(p *place, listed fleet.Peer, now time.Time) {
	p.Alive = listed.Alive
	p.OutOfReach = listed.OutOfReach
	if !listed.Alive {
		p.current().ended = now
	}
}

// visitor returns the roster's entry for a listed visitor, which is a peer that the lab did not start. It returns nil
// if the number is out of range, or if listed describes an earlier process.
func (ros *roster) visitor(listed fleet.Peer) *place {
	p := ros.placeOrNew(listed.Number)
	if p == nil || listed.Run < p.Run {
		return nil
	}
	p.Visitor = true
	p.Name = listed.Name
	return p
}

func (ros *roster) updateVisitor(p *place, listed fleet.Peer, now time.Time) {
	p.Addr = listed.Addr
	p.Beside = listed.Beside
	p.OutOfReach = listed.OutOfReach && p.seen
	p.status.at = now // a visitor is never polled, so nothing should wait for its status
}

func (ros *roster) setAddr(p *place, addr string) { p.Addr = addr }

func (ros *roster) setCaughtUp(p *place, text string) { p.caughtUp = text }

func (ros *roster) setDisconnected(p *place, disconnected bool) { p.Disconnected = disconnected }

func (ros *roster) setRoot(p *place, id string) { p.root = id }

func (ros *roster) setPaused(p *place, paused bool, at time.Time) {
	p.Paused = paused
	p.pauses.add(at, paused)
}

// beginRun adds a new run to a place. The previous run must have ended.
func (ros *roster) beginRun(p *place, number int, at time.Time) {
	if len(p.runs) == MaxRuns {
		delete(ros.runs, p.runs[0].id)
		p.runs = slices.Delete(p.runs, 0, 1)
	}
	p.runs = append(p.runs, run{number: number, began: at})
	p.seen = true
	p.Run = number
	p.Started = at
	p.Alive = true
	p.Paused = false
	p.OutOfReach = false
	p.ID = ""
	p.Addr = ""
	p.root = ""
	p.status = status{}
	p.dialBackFailed = false
	p.left = false
	p.joining = true
	p.caughtUp = ""
	ros.startedAt = later(ros.startedAt, at)
}

// noteWhole records that all running peers are part of the mesh.
func (ros *roster) noteWhole() {
	for _, p := range ros.places {
		p.joining = false
	}
}

// identify sets the ID of a place's current run, and reports whether the ID is new.
func (ros *roster) identify(p *place, id string) bool {
	c := p.current()
	if id == "" || c == nil || c.id == id {
		return false
	}
	c.id = id
	p.ID = id
	ros.runs[id] = runRef{p.Number, c.number}
	return true
}

// adopt stops listing a visitor that has turned out to be the fleet's peer p.
func (ros *roster) adopt(visitor, p *place) {
	p.current().visited = visitor.Started
	visitor.ID = ""
	visitor.seen = false
	visitor.OutOfReach = false
}

// describeEnd records two facts about a run that is about to end: whether it is only unreachable and may still be running, and
// whether it has left permanently.
func (ros *roster) describeEnd(p *place, how fleet.FaultKind, left bool) {
	p.OutOfReach = how == silence
	p.left = left
}

// endRun ends a place's current run. It returns false if the place has no living run.
func (ros *roster) endRun(p *place, at time.Time, how string) bool {
	c := p.current()
	if c == nil || !c.ended.IsZero() {
		return false
	}
	c.ended = at
	c.endedBy = how
	p.Alive = false
	return true
}

// takeFault records what an injected fault implies about its peers, before events report its effects.
func (ros *roster) takeFault(at time.Time, did fleet.Fault) {
	for _, n := range did.Peers {
		p := ros.placeOrNew(n)
		switch {
		case p == nil:
		case did.Kind == fleet.Start && !p.seen:
			p.startedUnreachable = did.Unreachable
		case did.Kind == fleet.Kill && p.current() != nil:
			p.current().killedAt = at
		}
	}
}

// takeStatus stores the fields of a peer's status that describe the peer itself. Model.reconcile handles the links in
// the status.
func (ros *roster) takeStatus(p *place, question Asked, s *node.Status) {
	if c := p.current(); c != nil {
		uptime := time.Duration(s.UptimeMS) * time.Millisecond
		// Prefer the start time that the peer's uptime implies. A process takes a while to start, and the peer need not
		// receive messages that were published in that time.
		c.began = later(c.began, question.at.Add(-uptime))
		// The peer read its uptime at some time between the request and now.
		if upBy := ros.env.now.Add(-uptime); c.upBy.IsZero() || upBy.Before(c.upBy) {
			c.upBy = upBy
		}
	}
	p.status = status{at: question.at, slots: s.Slots, values: s.Values.Count, mqtt: viewMQTT(s.MQTT)}
	if kept := s.Messages.Retained; question.logged > kept {
		p.status.evicted = question.logged - kept
	}
	p.disk = s.Disk != nil
	p.Addr = s.Addr
	p.root = s.Root
}

// verified records the outcome of a dial-back to a peer. Peers use dial-backs to detect peers that cannot be dialled.
// The failure of a dial-back that a fault hindered says nothing about the peer.
func (ros *roster) verified(number int, outcome string, hindered bool) {
	p := ros.known(number)
	if p == nil {
		return
	}
	switch outcome {
	case "failed", "timeout", "refused":
		p.dialBackFailed = p.dialBackFailed || !hindered
	case "verified", "linked":
		p.dialBackFailed = false
	}
}

// addEnd records a peer's end of a link. It returns false if the peer already has too many ends.
func (ros *roster) addEnd(p *place, far string, out bool, at time.Time) bool {
	if p.ends[far] == nil && len(p.ends) > 2*node.MaxServe {
		return false // no real peer has this many links, so the engine's events are wrong
	}
	p.ends[far] = &end{out: out, since: at}
	if r := p.current(); r != nil && r.linkedAt.IsZero() {
		r.linkedAt = at
	}
	return true
}

// setEager records whether a peer pushes payload over a link. It returns false if the peer has no such link.
func (ros *roster) setEager(p *place, far string, eager bool, at time.Time) bool {
	e := p.ends[far]
	if e == nil {
		return false
	}
	e.eager = eager
	e.eagerAt = at
	return true
}

// rttStep sets the threshold for updating a round-trip time: it must change by more than 1/rttStep. Round-trip times vary
// constantly, and every update is sent to the web page.
const rttStep = 4

// updateEnd updates a link end from a status. An event that arrived after the status was requested takes precedence.
func (ros *roster) updateEnd(e *end, l *node.LinkStatus, asked time.Time) {
	if rtt := time.Duration(l.RTTUS) * time.Microsecond; (rtt - e.rtt).Abs() > e.rtt/rttStep {
		e.rtt = rtt
	}
	if e.eagerAt.Before(asked) {
		e.eager = l.Eager
	}
}

// loseEnd removes a peer's end of a link, if it exists, and records the loss.
func (ros *roster) loseEnd(p *place, far, reason string, at time.Time) (lost lostLink, had bool) {
	e := p.ends[far]
	if e == nil {
		return lost, false
	}
	delete(p.ends, far)
	lost = lostLink{far: far, at: at, eager: e.eager, out: e.out, reason: reason}
	p.lost.add(lost)
	return lost, true
}

// dropEnds removes all link ends of a peer that has ended, and returns the IDs of the remote peers.
func (ros *roster) dropEnds(p *place) []string {
	far := slices.Collect(maps.Keys(p.ends))
	clear(p.ends)
	return far
}
