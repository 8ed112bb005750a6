package watch

import "hearsay/internal/core/mesh"

// Transient messages are tracked like events (ordinary messages). They count in none of the figures for events, because their
// delivery is not guaranteed. A message with a time to live is expected until that time ends. After that no reader receives
// it, although peers still replicate an expired event between their logs.

// applyExpiry corrects the delivery state of a message that is transient or has a time to live. The argument what is
// the state that an ordinary message would have at peer p.
func (ex *expectations) applyExpiry(msg *message, p *place, r *run, what standing) standing {
	switch {
	case what == hasIt && msg.deadAt(msg.hopTo(runRef{p.Number, r.number}).at):
		return ttlEnded
	case !what.missing() && !what.unserved():
		return what
	case msg.deadAt(ex.env.now):
		return ttlEnded
	case !msg.transient:
		return what
	case ex.env.now.Sub(msg.publishedAt) > mesh.TransientRetain, what == isDue && ex.overdue(msg):
		return missedTransient
	case what == wasUnserved: // wasUnserved is based on the retention time of events, which does not apply here
		return isUnserved
	}
	return what
}
