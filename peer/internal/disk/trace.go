package disk

import (
	"slices"
	"time"

	"hearsay/peer/plumtree"
)

const (
	// tracesMost is how many traced messages may wait for their sync. Further ones get no span for it.
	tracesMost = 4096
	// promptSync is how soon after a message a sync must begin to be part of its trace, if nobody waited for it. A later one
	// would only make the trace look slow.
	promptSync = 100 * time.Millisecond
)

// Sync is the time that one write and its sync took.
type Sync struct {
	Start, End time.Time
	waited     bool
}

// Trace is a traced message of this peer on its way to the disk.
type Trace struct {
	published plumtree.Event
	own       uint64
	sync      Sync // zero until it is saved
}

// Trace takes the event of the peer's own message with that count, before its record is added.
func (w *Writer) Trace(published *plumtree.Event, own uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := Trace{published: *published, own: own}
	if own <= w.acks.Synced() { // it was written ahead
		t.sync = w.heldSync
	}
	if len(w.traces) < tracesMost {
		w.traces = append(w.traces, t)
	}
}

// endTraces gives a sync to the messages that it has saved, and reports whether there were any.
func (w *Writer) endTraces(sync Sync) (some bool) {
	for i := range w.traces {
		if t := &w.traces[i]; t.own <= w.acks.Synced() && t.sync.Start.IsZero() {
			t.sync = sync
			some = true
		}
	}
	return some
}

// Synced returns an event for each traced message that has been saved since the last call.
func (w *Writer) Synced() (events []plumtree.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	done := 0
	for ; done < len(w.traces) && !w.traces[done].sync.Start.IsZero(); done++ {
		t := &w.traces[done]
		if !t.sync.waited && t.sync.Start.Sub(t.published.End) > promptSync {
			continue
		}
		e := t.published
		e.Kind = plumtree.Synced
		e.Start = t.sync.Start
		e.End = t.sync.End
		e.Parent = e.Context
		e.Context.Span[0] ^= 0xff // as unique as its parent's
		events = append(events, e)
	}
	w.traces = slices.Delete(w.traces, 0, done)
	return events
}
