package values

import "strings"

// Anti-entropy can bring a value while the message that set it still waits behind a backlog. Such a
// value is early. Reads of the table get it immediately. A reader that will get the message passes
// the value over, because it would otherwise skip the topic's earlier updates.
//
// When the message arrives, or is no longer expected, the value enters the table again with a new
// revision. So a reader needs no list of the values that it has passed over.

// MarkEarly makes v an early value, and reports whether it did. It must be called before a reader
// can see v. The peers' own records are never early, since only their latest version matters.
func (t *Table) MarkEarly(v *Value) bool {
	v.Early = !strings.HasPrefix(v.Topic, recordTopics)
	return v.Early
}

// Release gives the early value v to the readers that wait for its message, which will not arrive.
func (t *Table) Release(v *Value) {
	released := *v
	released.Early = false
	t.reenter(v, &released)
	t.unlogged = t.revision
}

// reenter replaces an early value by v, which has the same stamp.
func (t *Table) reenter(early, v *Value) {
	_, outdated := t.outdated[early]
	t.set(v)
	if outdated {
		t.outdated[v] = struct{}{}
	}
}
