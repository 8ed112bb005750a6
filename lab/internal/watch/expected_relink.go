package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// relinkWithin is how long peers may take to reconnect after a partition or a pause. If they take longer, the fault no
// longer excuses the messages that they miss. It is shorter than the wait at the end of a scenario, so a mesh that
// never reconnects fails the scenario.
const relinkWithin = 8 * time.Second

// relinking returns the period around t during which a peer, after a partition or a pause, had not yet reconnected to the
// peers that had a message. It returns nil if they were connected, if no such fault had separated them, or if reconnecting
// took longer than relinkWithin.
func (ex *expectations) relinking(msg *message, p *place, t time.Time) *period {
	s := ex.topology.componentHistory().period(t, func(part map[int]int) bool {
		together := func(peer int) bool { return part[peer] > 0 && part[peer] == part[p.Number] }
		return !together(msg.origin.number) &&
			!slices.ContainsFunc(msg.hops, func(h hop) bool { return h.delivery() && !h.at.After(t) && together(h.to.number) })
	})
	if s == nil {
		return nil
	}
	apart := func(n fleet.Network) bool { return side(n, p.Number) != side(n, msg.origin.number) }
	end := s.until
	if end.IsZero() {
		end = ex.env.now
	}
	for _, next := range ex.topology.networkHistory() {
		if next.from.After(t) && next.from.Before(end) && apart(next.is) {
			end = next.from // the next partition began before the peers reconnected
		}
	}
	since := end.Add(-relinkWithin)
	if since.After(t) {
		return nil
	}
	wasPaused := func(q *place) bool {
		return q != nil && q.pauses.during(since, t, func(paused bool) bool { return paused })
	}
	if ex.topology.networkHistory().during(since, t, apart) || wasPaused(p) || wasPaused(ex.roster.known(msg.origin.number)) {
		return &period{s.from, end}
	}
	return nil
}
