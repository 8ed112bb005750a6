package plumtree

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// This file decides whether an accepted message is delivered to readers, or is history from before
// this peer started.

// clockError is an upper bound on the error in a peer's estimate of a message's publish time.
const clockError = time.Second

// isHistory reports whether a message was published before this peer started, so that readers skip
// it. Once readers have received one message of an origin, they get all later ones, even if a
// faster link makes those seem older.
func (t *Tree) isHistory(o *origin, a *arrival) bool {
	return a.published < t.log.Since && (o.firstDelivered == 0 || a.Seq < o.firstDelivered)
}

// count updates the statistics for an accepted message, and returns the flags that readers need.
func (t *Tree) count(o *origin, a *arrival) journal.Flags {
	readersPassed := a.old && a.Seq <= o.Early && !t.cfg.History
	givenUp := a.old && o.Hole(a.Seq).GivenUp
	switch {
	case a.old && o.Hole(a.Seq).Damage:
		t.stats.History++
	case readersPassed && a.published > clockError:
		t.drop(a, reasonLate)
	case t.isHistory(o, a), readersPassed, givenUp:
		t.stats.History++
		t.traceHistory(a)
	case t.expired(a.published): // We may have received the message before, and have since forgotten its origin.
		t.drop(a, reasonExpired)
		return journal.Expired
	default:
		t.stats.Delivered++
		if o.firstDelivered == 0 || a.Seq < o.firstDelivered {
			o.firstDelivered = a.Seq
		}
		t.stats.Delays.Add(a.at - a.published)
		if a.span.Sampled {
			t.processed(a, Delivered, a.way(o), t.push.relays(o, a.Seq))
		} else if a.precedesStart() {
			t.traceHistory(a)
		}
	}
	return 0
}

// precedesStart reports whether the message was published before this peer started. In traces it is
// then history, however it has arrived, and even if readers get it.
func (a *arrival) precedesStart() bool { return a.published < 0 }

// traceHistory records the span for receiving a traced message that was published before this peer
// started. Telemetry may merge such spans into a summary, so a.span is cleared: the next peer must
// not name it as its parent.
func (t *Tree) traceHistory(a *arrival) {
	if !a.Context.Sampled {
		return
	}
	a.span = a.Context.Child(t.spans)
	t.processed(a, Delivered, reasonHistory, 0)
	a.span = wire.Context{}
}

// dateAsCounted corrects the date of a message from within a second of this peer's start, so that
// readers agree with the statistics. A message that was counted as history is dated before the
// start, and a delivered one after it.
//
// Dates are only estimates. Over a slow link, message 4 may seem to be from 0.1 s after the start,
// although message 5 was from 0.1 s before it. Readers go by the dates, and would get 4 but not 5.
func (t *Tree) dateAsCounted(o *origin, a *arrival, e *journal.Entry) {
	const start instant = 0
	if e.Published.Abs() > clockError || t.cfg.History {
		return
	}
	switch {
	case a.old && a.Seq <= o.Early:
		e.Published = min(e.Published, start-1)
		e.Before = min(e.Before, e.Published)
	case wire.MayExpire(a.Body): // A message with a TTL must never seem newer than it is.
	case o.firstDelivered > 0 && a.Seq > o.firstDelivered:
		e.Published = max(e.Published, start)
		e.Before = max(e.Before, start)
	}
}
