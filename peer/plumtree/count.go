package plumtree

import (
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// This file decides whether a message that we take is delivered, or is history from before our start.

// clockError is more than peers can be wrong about the time of a message.
const clockError = time.Second

// isHistory reports whether a message is from before our start, so that readers pass over it. Once they have had a message of an
// origin they get all later ones, even if a faster link makes those seem older.
func (t *Tree) isHistory(o *origin, a *arrival) bool {
	return a.published < t.log.Since && (o.firstDelivered == 0 || a.Seq < o.firstDelivered)
}

// count counts what becomes of a message that we take, and returns the flags that readers need.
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
	case t.expired(a.published): // we may have forgotten its origin, and had it before
		t.drop(a, reasonExpired)
		return journal.Late
	default:
		t.stats.Delivered++
		if o.firstDelivered == 0 || a.Seq < o.firstDelivered {
			o.firstDelivered = a.Seq
		}
		t.stats.Delays.Add(a.at - a.published)
		if a.span.Sampled {
			t.processed(a, Delivered, a.way(o), t.push.relays(o, a.Seq))
		}
	}
	return 0
}

// traceHistory reports the hop of a traced message that is taken as history. Telemetry may summarize such hops, so later hops must not
// name this span as their parent.
func (t *Tree) traceHistory(a *arrival) {
	if !a.Context.Sampled {
		return
	}
	a.span = a.Context.Child(t.spans)
	t.processed(a, Delivered, reasonHistory, 0)
	a.span = wire.Context{}
}

// dateAsCounted puts the times of an entry on the side of our start on which its message was counted. Readers go by those times,
// and links differ about them: history from a slow link can seem newer than the message after it.
func (t *Tree) dateAsCounted(o *origin, a *arrival, e *journal.Entry) {
	const start instant = 0
	if e.Published.Abs() > clockError || t.cfg.History {
		return
	}
	switch {
	case a.old && a.Seq <= o.Early:
		e.Published = min(e.Published, start-1)
		e.Before = min(e.Before, e.Published)
	case wire.MayExpire(a.Body): // it must never seem younger than it is
	case o.firstDelivered > 0 && a.Seq > o.firstDelivered:
		e.Published = max(e.Published, start)
		e.Before = max(e.Before, start)
	}
}
