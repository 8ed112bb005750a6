package watch

import "hearsay/peer/mesh"

// Transient messages are followed as events are, and are in none of the events' figures: no peer is promised one. A message with
// a time to live is expected until that ends. After that no reader gets it, although an event still travels from log to log.

// lapse turns how a peer would stand to an event into how it stands to this message.
func (ex *expectations) lapse(msg *message, p *place, r *run, what standing) standing {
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
	case what == wasUnserved: // by the retention of events
		return isUnserved
	}
	return what
}
