package watch

import "time"

// With data folders, a message that was acknowledged is expected at a peer and not only at one of its runs: a peer that
// has started again must get those that none of its runs had. Such a message does not die with its publisher. It waits on that disk.

// standingAfterRestart says how a peer stands to a saved message, if the peer has started again since. Otherwise r is nil.
func (ex *expectations) standingAfterRestart(msg *message, p *place) (r *run, what standing) {
	r = p.current()
	restartedSince := r != nil && r.began.After(msg.publishedAt) && !p.runs[0].began.After(msg.publishedAt)
	if !msg.saved || !restartedSince || p.Visitor || msg.origin.number == p.Number {
		return nil, notExpected
	}
	if had := msg.runWithIt(p); had != nil {
		return had, hasIt
	}
	switch {
	case !r.ended.IsZero():
		return r, endedFirst
	case ex.superseded(msg, p, r):
		return r, lostToValue
	case p.unreachable():
		return r, isUnserved
	}
	return r, isDue
}

// expectedOnReturn reports whether a peer that is down, and lacks a message, should get it if it started now.
func (ex *expectations) expectedOnReturn(msg *message, p *place) bool {
	if !msg.saved || p.Alive || p.Visitor || len(p.runs) == 0 || p.runs[0].began.After(msg.publishedAt) || p.unreachable() {
		return false
	}
	tooOld := ex.env.now.Sub(msg.publishedAt) > ex.env.cfg.Retain || msg.deadAt(ex.env.now)
	evicted := ex.messages.bytesPublishedAfter(msg, ex.env.now) > float64(ex.env.cfg.RetainBytes)*keptFor
	return !tooOld && !evicted && !ex.messages.replaced(msg)
}

// lastReturn is when a saved message could first reach a peer again: the later of its start and the publisher's.
func (ex *expectations) lastReturn(msg *message, p *place) (at time.Time) {
	by := ex.roster.known(msg.origin.number)
	if !msg.saved || by == nil {
		return at
	}
	if !by.Alive && !ex.holders(msg).any {
		return ex.env.now
	}
	if !msg.delivered() {
		at = by.Started
	}
	return later(at, p.Started)
}

// concurrentWithin is how near in time two values may be set for the lab not to know which has won.
const concurrentWithin = 100 * time.Millisecond

// superseded reports whether a peer has a value that may have won against this one. The lab cannot count on word of the loser
// where it reads as any reader does: from a peer that it has not started, and of what is older than a peer's run.
func (ex *expectations) superseded(msg *message, p *place, r *run) bool {
	if !msg.kept || ex.env.cfg.Own && !r.began.After(msg.publishedAt) {
		return false
	}
	return ex.tables.newestValue(p, msg.topic).After(msg.publishedAt.Add(-concurrentWithin))
}
