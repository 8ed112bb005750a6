package group

import (
	"slices"
	"time"

	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/member/roll"
	"hearsay/internal/core/planted"
)

// A member that joins while its peer fetches a backlog takes no work from a member at another peer,
// because new jobs would wait here behind that backlog. A member at the same peer is no reason to
// stand by: its jobs wait just as long.
//
// On a slow line the other member's heartbeats wait behind the backlog too, so its silence proves
// nothing. It counts as working until it has left, or the roster shows that its peer is gone.

// awaitsCatchUp reports whether the member leaves the work to one at another peer.
func (m *Member) awaitsCatchUp(now time.Time) bool {
	peer, p := m.group.peer, &m.pausing
	reached, ends := peer.cfg.Log.Backlog()
	if !reached.Before(m.joinedAt) || peer.passed(now, ends) {
		p.workers = nil
		return false
	}
	p.workers = slices.DeleteFunc(p.workers, func(t token) bool {
		return roll.IsGone(peer.cfg.Log.ValueTable(), t.peer, t.run.ID())
	})
	for _, t := range m.group.active {
		isElsewhere := t.run != peer.cfg.Self || planted.On(planted.AwaitAnyWorker)
		isListed := slices.ContainsFunc(p.workers, func(seen token) bool { return seen.run == t.run })
		if isElsewhere && !isListed && t.Awaits == "" {
			p.workers = append(p.workers, t)
		}
	}
	return len(p.workers) > 0
}

// notePresence is called for each change of a token of the group. Any change but silence shows that
// the token's peer is heard again, so the group's roster tells whether a member still works there.
func (g *group) notePresence(c presence.Change) {
	if c.Kind == presence.Silent || planted.On(planted.AwaitAnyWorker) {
		return
	}
	for _, m := range g.members {
		m.pausing.workers = slices.DeleteFunc(m.pausing.workers, func(t token) bool { return t.run == c.Origin })
	}
}
