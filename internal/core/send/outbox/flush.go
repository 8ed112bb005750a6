package outbox

import (
	"slices"
	"time"
)

// flush is a caller that waits until a long-running peer has this peer's messages. events and transient are the numbers of
// ordinary and transient messages that it waits for.
type flush struct {
	events, transient uint64
	caller            Caller
}

// Flush registers a caller that is answered once a long-running peer has every message that callers have sent so far. The event
// loop calls it, under the node's lock.
func (o *Outbox) Flush(now time.Time, caller Caller) {
	f := flush{o.Accepted(), o.sentTransient, caller}
	o.core.Flush(now, f.events)
	o.core.FlushTransient(now, f.transient)
	o.flushes = append(o.flushes, f)
}

// CancelFlush removes a caller that has stopped waiting.
func (o *Outbox) CancelFlush(caller Caller) {
	o.flushes = slices.DeleteFunc(o.flushes, func(f flush) bool { return f.caller == caller })
}

// EndFlushes answers the callers of Flush whose messages another peer has confirmed. The callers are queued in the order of
// their messages.
func (o *Outbox) EndFlushes() {
	for len(o.flushes) > 0 && o.flushes[0].events <= o.core.Confirmed() && o.flushes[0].transient <= o.core.ConfirmedTransient() {
		o.flushes[0].caller.Answer(nil)
		o.flushes = o.flushes[1:]
	}
}

// Close makes the outbox refuse further messages, because the peer is shutting down. The event loop calls it, under the node's
// lock.
func (o *Outbox) Close() { o.closed = true }

// HandedOn reports whether all messages are handed over to other peers, so that the shutdown can finish. The event loop calls
// it after Close.
func (o *Outbox) HandedOn() bool { return o.unpublished() == 0 && o.core.HandedOn() }

// Unsent returns how many accepted messages no other peer is known to have. The event loop calls it after Close.
func (o *Outbox) Unsent() int { return o.unpublished() + int(o.core.Unsent()) }

func (o *Outbox) unpublished() int { return o.lanes[Events].Len() + o.lanes[Transient].Len() }
