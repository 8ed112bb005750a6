package journal

import (
	"slices"

	"hearsay/internal/core/log/loss"
)

// This file lets an idle reader go without a Read for any length of time. Three things end that:
//
//   - The Router finds a message or a value for the reader ([Router.Busy]).
//   - Something changes that concerns all readers, such as a newly detected loss ([Log.Outlook]).
//   - Some idle reader cannot simply skip the new messages, for example because they are from a
//     publisher that is new to it ([Router.IsUnsettled]).
//
// If Read comes to depend on any other state, one of these three must cover that state.

// maxIdleBatch is the number of new messages after which even the idle readers must read. It bounds
// the work if it turns out that they must all examine those messages themselves.
const maxIdleBatch = 1024

// Outlook is a comparable summary of all that can change for a caught-up reader without a new
// message or value, such as detected losses. If it differs from the last one, idle readers must
// read.
type Outlook struct {
	main, lane logOutlook
	site       *siteView
}

type logOutlook struct {
	evidence  loss.Outlook
	settles   int
	prepended int
	suspended bool
}

// Outlook returns the current Outlook of g.
func (g *Log) Outlook() Outlook {
	o := Outlook{main: g.outlook(), site: g.reading.tracker.surveyor.view()}
	if g.lane != nil {
		o.lane = g.lane.outlook()
		o.lane.evidence = o.lane.evidence.WithoutPositions()
	}
	return o
}

func (g *Log) outlook() logOutlook {
	return logOutlook{
		evidence:  g.evidence.Outlook(),
		settles:   g.demand.settles,
		prepended: g.store.memory.prepended,
		suspended: g.reading.presenter.suspended,
	}
}

// Wake makes r count as Busy until its next Read.
func (r *Reader) Wake() {
	r.routing.woken = true
	r.routing.router.wake(r)
}

// IsUnsettled reports whether the idle readers of t must read soon, although no new message matches
// their filters. Either one of them cannot skip the new messages unseen, or 1,024 messages have
// accumulated. Call it after [Router.Busy]. The result stays true until the next call of Route.
func (t *Router) IsUnsettled() bool {
	if fresh := t.runs[t.checkedRuns:]; len(fresh) > 0 && !t.unsettled {
		t.checkedRuns = len(t.runs)
		t.unsettled = slices.ContainsFunc(t.readers, func(r *Reader) bool {
			return r.selection.atEnd && !t.canSkip(r, fresh)
		})
	}
	return t.unsettled || t.messages >= maxIdleBatch || t.lane != nil && t.lane.IsUnsettled()
}

// noteIdle is called when r becomes idle, and checks whether r may stay so. A reader that waits for
// backfill may not. It depends on the state of each missing range, and no change of those wakes it.
func (t *Router) noteIdle(r *Reader) {
	waits := r.memory.waitsForHistory() || r.memory.uncounted
	t.unsettled = t.unsettled || waits || !t.canSkip(r, t.runs)
	if r.lane != nil {
		t.lane.noteIdle(r.lane)
	}
}

// canSkip reports whether r can skip the given ranges of new messages without examining them. For
// that, r must already be reading each of their publishers, and lack no earlier message.
//
// It does not call Reader.upTo. The log may have reused a publisher's slot, and upTo would then
// erase the progress that is needed to count that publisher's losses.
func (t *Router) canSkip(r *Reader, runs []originRun) bool {
	if len(runs) > 0 && !t.hasMatchedFor(r) {
		return false
	}
	for i := range runs {
		o := runs[i].origin
		if o.Own && !r.Own {
			continue
		}
		if o.Slot >= len(r.progress) {
			return false
		}
		if m := &r.progress[o.Slot]; m.origin != o || !m.marked || m.seq+1 < runs[i].first {
			return false
		}
	}
	return true
}

// skipUnmatched moves an idle reader past the messages that t has examined. It works even if the
// log has dropped them since, so the reader is not told of a loss merely because it was idle. t may
// be nil.
func (t *Router) skipUnmatched(r *Reader) {
	if t == nil || !r.selection.atEnd || len(r.routing.routed) > 0 || r.bounds.hasEnd {
		return
	}
	if len(t.runs) > 0 && r.memory.place.Before(t.examined) && t.canSkip(r, t.runs) {
		t.skipRuns(r)
	}
}

// routeValues finds the readers for the table's new changes, so that the others need not examine
// them.
func (t *Router) routeValues(d *reading) {
	table := d.values.table
	if t.revision == table.Revision() || d.presenter.transient {
		return
	}
	if len(t.readers) <= 1 { // Routing saves nothing for a single reader.
		t.revision = table.Revision()
		for _, r := range t.readers {
			r.routing.lastValue = t.revision
			t.wake(r)
		}
		return
	}
	for _, v := range table.Since(t.revision) {
		if v.Replaced {
			continue
		}
		t.revision = v.Revision - 1
		t.filters.Match(v.Topic, func(r *Reader) {
			t.skipValues(r)
			r.routing.lastValue = v.Revision
			t.wake(r)
		})
	}
	t.revision = table.Revision()
}

// skipValues moves r past the table's changes that t has examined, if none is for r. t may be nil.
func (t *Router) skipValues(r *Reader) {
	s := &r.selection
	if t != nil && s.atEnd && !s.narrowed && !r.hasValuesDue() {
		s.revision = max(s.revision, t.revision)
	}
}

// hasValuesDue reports whether r has yet to examine changes of the table that may be for it.
func (r *Reader) hasValuesDue() bool {
	return r.selection.revision < r.routing.lastValue || r.Opening()
}
