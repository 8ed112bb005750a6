package disk

import (
	"slices"
	"time"

	"hearsay/internal/core/plumtree"
)

const (
	// maxTraces is the maximum number of traced messages that wait for their sync. Further messages get no sync span.
	maxTraces = 4096
	// promptSync decides whether a message's trace shows a sync that no publisher waited for. It
	// does only if the sync starts within this time after the publication. A later background sync
	// would only make the trace look slow.
	promptSync = 100 * time.Millisecond
)

// Sync holds the start and end time of one write and its sync.
type Sync struct {
	Start, End time.Time
	waited     bool
}

// Trace is a traced message of this peer that is waiting for its disk sync, so that Writer.Synced
// can report that sync as a span.
type Trace struct {
	published plumtree.Event
	own       uint64
	sync      Sync // zero until the message is synced
}

// Trace registers a traced message of this peer, so that Synced can report its sync. own is the message's number among all
// messages that this peer has published. Call Trace before the message's record is added.
func (w *Writer) Trace(published *plumtree.Event, own uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := Trace{published: *published, own: own}
	// The message was written ahead: it was synced before it was published, so its sync is already
	// over.
	if own <= w.acks.Synced() {
		t.sync = w.heldSync
	}
	if len(w.traces) < maxTraces {
		w.traces = append(w.traces, t)
	}
}

// endTraces assigns sync to the traced messages that it has made durable, and reports whether there were any.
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
		e.Context.Span[0] ^= 0xff // derive a span ID that is as unique as the parent's
		events = append(events, e)
	}
	w.traces = slices.Delete(w.traces, 0, done)
	return events
}
