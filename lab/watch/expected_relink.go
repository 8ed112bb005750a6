package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// relinkWithin is how long peers may take to link again after a cut or a pause. A mesh that takes longer has no excuse for
// what it misses meanwhile. It is less than a scenario waits at its end, so that a mesh that never heals fails there.
const relinkWithin = 8 * time.Second

// relinking returns the time around t in which a peer had not yet linked again with those that had a message, after a cut
// or a pause. It is nil if they were linked, if no such fault had parted them, or if they took longer than relinkWithin.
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
			end = next.from // the next cut came first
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
