package outbox

import (
	"slices"
	"time"
)

// flush is a caller that waits until a long-running peer has so many messages of each lane.
type flush struct {
	events, transient uint64
	caller            Caller
}

// Flush has a caller answered once a long-running peer has all that callers have sent so far. The loop calls it. It is shared.
func (o *Outbox) Flush(now time.Time, caller Caller) {
	f := flush{o.Accepted(), o.sentTransient, caller}
	o.core.Flush(now, f.events)
	o.core.FlushTransient(now, f.transient)
	o.flushes = append(o.flushes, f)
}

// CancelFlush forgets a caller that waits no longer.
func (o *Outbox) CancelFlush(caller Caller) {
	o.flushes = slices.DeleteFunc(o.flushes, func(f flush) bool { return f.caller == caller })
}

// EndFlushes answers the callers whose messages are confirmed. They wait in the order of their messages.
func (o *Outbox) EndFlushes() {
	for len(o.flushes) > 0 && o.flushes[0].events <= o.core.Confirmed() && o.flushes[0].transient <= o.core.ConfirmedTransient() {
		o.flushes[0].caller.Answer(nil)
		o.flushes = o.flushes[1:]
	}
}

// Close refuses further messages, since the peer leaves. The loop calls it. It is shared.
func (o *Outbox) Close() { o.closed = true }

// HandedOn reports whether a peer that leaves may end now. The loop calls it, after Close.
func (o *Outbox) HandedOn() bool { return o.unpublished() == 0 && o.core.HandedOn() }

// Unsent is how many accepted messages do not count as sent. The loop calls it, after Close.
func (o *Outbox) Unsent() int { return o.unpublished() + int(o.core.Unsent()) }

func (o *Outbox) unpublished() int { return o.lanes[Events].Len() + o.lanes[Transient].Len() }
