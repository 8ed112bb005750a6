package group

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
)

const (
	// slowAfter is how long a member must have work continuously to count as busy. It is also how long a member must work on
	// one message before it announces that message's ID. So quick jobs cause no presence updates.
	slowAfter = time.Second
	// blockedAfter is how long a message may wait behind a member's slow job before the member pauses, which passes its
	// shards to idle members. It exceeds slowAfter, so that members which get work at the same moment see each other as
	// busy, and do not all pause.
	blockedAfter = slowAfter + 2*claimFor
	// minPause is the shortest pause. It gives the member that takes over time to appear in the roster.
	minPause = 2 * claimFor
	// minBlockedPause is the shortest pause of a member that paused because of a slow job, as long as all other members are
	// idle. It gives them time to take over its shards and report that they are busy.
	minBlockedPause = 3 * slowAfter
)

// pausing is the state that decides whether a member pauses. A paused member stays in its group, but is assigned no shards.
type pausing struct {
	busySince time.Time // when it last went from having no work to having work
	jobSince  time.Time // when the member's current job became its oldest unacknowledged message; zero without a job
	pausedAt  time.Time
	workers   []token // one active member of each other peer for which this one stands by; see catch_up.go
	blocked   bool    // it has paused because messages waited behind its job
}

// noteLoad updates the token's Busy and Job fields.
func (m *Member) noteLoad(now time.Time) {
	peer, p := m.group.peer, &m.pausing
	m.token.Busy = m.busy && m.options.Share && peer.passed(now, p.busySince.Add(slowAfter))
	m.token.Job = ""
	switch {
	case len(m.unconfirmed) == 0:
		p.jobSince = time.Time{}
		return
	case p.jobSince.IsZero():
		p.jobSince = now
	}
	if peer.passed(now, p.jobSince.Add(slowAfter)) {
		m.token.Job = m.unconfirmed[0].pending[0].message.ID()
	}
}

// pauseOrResume decides whether an admitted member is assigned shards.
func (m *Member) pauseOrResume(now time.Time) {
	g, p := m.group, &m.pausing
	m.token.Awaits = g.standby.awaited
	if m.token.Active {
		p.blocked = m.isBlocked(now) && !planted.On(planted.NeverPause)
		if p.blocked || g.roster.hasWider(&m.token) || g.mustYield() {
			m.pause(now)
		}
		return
	}
	if g.peer.passed(now, p.pausedAt.Add(minPause)) && m.mayWork(now) {
		m.activate()
	}
}

func (m *Member) pause(now time.Time) {
	m.token.Active = false
	m.token.Paused = true
	m.pausing.pausedAt = now
}

func (m *Member) activate() {
	m.reportDroppedFilters()
	m.token.Active = true
	m.token.Paused = false
	m.pausing.workers = nil
}

// isBlocked reports whether a message has waited in one shard while the member works in another, and an idle member could take it.
func (m *Member) isBlocked(now time.Time) bool {
	g := m.group
	if !m.token.Busy || len(m.unconfirmed) == 0 || !m.anyOtherActive((*token).idle) {
		return false
	}
	return slices.ContainsFunc(g.shards[:], func(s *shard) bool {
		return m.reads(s) && !s.waitingSince.IsZero() && g.peer.passed(now, s.waitingSince.Add(blockedAfter))
	})
}

// mayWork reports whether an inactive member may become active.
func (m *Member) mayWork(now time.Time) bool {
	g, p := m.group, &m.pausing
	switch {
	case g.roster.hasWider(&m.token) || m.anyOtherActive(func(t *token) bool { return !t.agrees(&m.token) }):
		return false // all active members must have the same filters
	case g.mustYield(), m.awaitsCatchUp(now):
		return false
	case !m.anyOtherActive(func(*token) bool { return true }):
		return true
	case !g.peer.passed(now, m.joinedAt.Add(m.options.StandBy)):
		return false
	case !p.blocked:
		return true
	case m.token.Holds != 0:
		return false
	case !m.anyOtherActive((*token).idle):
		return true
	}
	// While some members are busy and others are idle, this member is not needed. If it resumed, it would get the shards
	// with the backlog again.
	return !m.anyOtherActive(func(t *token) bool { return t.Busy }) && g.peer.passed(now, p.pausedAt.Add(minBlockedPause))
}

func (m *Member) anyOtherActive(matches func(*token) bool) bool {
	for i := range m.group.active {
		if t := &m.group.active[i]; t.ID != m.token.ID && matches(t) {
			return true
		}
	}
	return false
}

// Others returns the number of other reachable members that could take over this member's work.
func (m *Member) Others() (count int) {
	for _, t := range m.group.admitted {
		if t.ID != m.token.ID && t.Awaits == "" && t.canReplace(&m.token) {
			count++
		}
	}
	return count
}
