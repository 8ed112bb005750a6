package watch

import "time"

// With data folders, an acknowledged message is expected at a peer across restarts. A restarted peer must receive the messages
// that none of its earlier runs had. Such a message is not lost when its publisher dies, because it stays on the publisher's
// disk.

// standingAfterRestart returns whether msg is expected at p and has arrived, for one special case: msg was saved to its
// publisher's disk, and p has restarted since the publication. In all other cases, r is nil.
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

// expectedOnReturn reports whether a peer that is down and is missing a message should receive it if the peer restarted now.
func (ex *expectations) expectedOnReturn(msg *message, p *place) bool {
	if !msg.saved || p.Alive || p.Visitor || len(p.runs) == 0 || p.runs[0].began.After(msg.publishedAt) || p.unreachable() {
		return false
	}
	tooOld := ex.env.now.Sub(msg.publishedAt) > ex.env.cfg.Retain || msg.deadAt(ex.env.now)
	evicted := ex.messages.bytesPublishedAfter(msg, ex.env.now) > float64(ex.env.cfg.RetainBytes)*keptFor
	return !tooOld && !evicted && !ex.messages.replaced(msg)
}

// lastReturn returns when a saved message could first reach a peer after restarts. That is the peer's last start, or the
// publisher's last start if that is later and no other peer has received the message.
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

// concurrentWithin is the time within which two writes of a value count as concurrent. The lab cannot tell which of them wins.
const concurrentWithin = 100 * time.Millisecond

// superseded reports whether peer p need not deliver msg, a kept (retained) value, because p has a newer value for the
// topic. That excuse applies in two cases: the lab did not start p and so sees only what an ordinary subscriber sees,
// or msg is older than p's current run.
func (ex *expectations) superseded(msg *message, p *place, r *run) bool {
	if !msg.kept || ex.env.cfg.Own && !r.began.After(msg.publishedAt) {
		return false
	}
	return ex.tables.newestValue(p, msg.topic).After(msg.publishedAt.Add(-concurrentWithin))
}
