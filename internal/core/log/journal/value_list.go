package journal

import (
	"slices"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/wire"
)

// maxPagedCandidates limits a search among the values whose result is read in pages, since each page repeats the search.
const maxPagedCandidates = 256

// ValueList yields, in pages, the values that matched some filters when it was made. It holds no
// value, so many slow clients can each have one.
//
// It leaves out a value that has been replaced since. The caller must have a Reader with the same
// filters, which gets the newer value, and must deliver each page before that reader's messages.
type ValueList struct {
	exact     []wire.Filter // exact has the remaining filters if none has a wildcard.
	wildcards *filterSet    // wildcards has all filters otherwise.
	searched  []wire.Filter // searched has them too, if they are few enough for a search.

	after, until uint64 // The remaining values have a revision in (after, until].
}

// ListValues returns a list of the values that [Log.ValuesOfMany] would return now.
func (g *Log) ListValues(filters []wire.Filter) *ValueList {
	l := &ValueList{until: g.values.table.Revision()}
	set := newFilterSet()
	if slices.ContainsFunc(filters, hasWildcard) {
		l.wildcards = set
		if len(filters) <= maxPagedCandidates {
			l.searched = slices.Clone(filters)
		}
	}
	for _, f := range filters {
		if set.Add(f) && l.wildcards == nil {
			l.exact = append(l.exact, f)
		}
	}
	return l
}

// Done reports whether Next has returned all values.
func (l *ValueList) Done() bool { return len(l.exact) == 0 && l.wildcards == nil }

// Len counts the remaining values.
func (l ValueList) Len(g *Log) (count int) {
	l.advance(g.values.table, func(*values.Value) bool {
		count++
		return true
	})
	return count
}

// Next appends the next values to page, until its length is most.
func (l *ValueList) Next(g *Log, page []Message, most int) []Message {
	l.advance(g.values.table, func(v *values.Value) bool {
		if len(page) >= most {
			return false
		}
		page = append(page, g.values.currentOf(v))
		return true
	})
	return page
}

// advance moves past the values that take accepts.
func (l *ValueList) advance(table *values.Table, take func(*values.Value) bool) {
	for ; len(l.exact) > 0; l.exact = l.exact[1:] {
		v := table.Get(l.exact[0].String())
		if v != nil && v.Revision <= l.until && !v.Deleted() && !take(v) {
			return
		}
	}
	if l.wildcards == nil {
		return
	}
	for _, v := range table.Candidates(l.after, l.searched, maxPagedCandidates) {
		if v.Revision > l.until {
			break
		}
		if !v.Deleted() && l.wildcards.match(v.Topic) && !take(v) { // A replaced value counts as deleted.
			l.after = v.Revision - 1
			return
		}
	}
	l.wildcards = nil
}
