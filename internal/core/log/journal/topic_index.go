package journal

import (
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

// TopicIndex lists the values in the order of their topics, in pages. Any number of clients share
// one index, and each remembers only its last topic. The zero value is empty.
type TopicIndex struct {
	topics   []string // topics is sorted, and may have topics whose value has been deleted.
	revision uint64   // revision is that of the table at the last Update.
}

// Update adds the topics that have got a value since the last call.
func (x *TopicIndex) Update(g *Log) {
	table := g.values.table
	var added []string
	for _, v := range table.Since(x.revision) {
		if v.Deleted() { // A replaced value counts as deleted.
			continue
		}
		if _, known := slices.BinarySearch(x.topics, v.Topic); !known {
			added = append(added, v.Topic)
		}
	}
	x.revision = table.Revision()
	if len(added) == 0 {
		return
	}
	if len(x.topics) > 2*table.Len() {
		x.topics = slices.DeleteFunc(x.topics, func(topic string) bool { return table.Get(topic) == nil })
	}
	slices.Sort(added)
	known := len(x.topics)
	x.topics = append(x.topics, added...)
	for i, topic := range slices.Backward(added) { // Merge from the end, which needs no second list.
		at, _ := slices.BinarySearch(x.topics[:known], topic)
		copy(x.topics[at+i+1:], x.topics[at:known])
		x.topics[at+i] = topic
		known = at
	}
}

// Page returns the present values of the first topics behind after that match the filters, as
// [Log.Values] defines that. It returns fewer than most only at the end.
func (x *TopicIndex) Page(g *Log, filters []wire.Filter, after string, most int) []Message {
	prefix := commonPrefix(filters)
	first, found := slices.BinarySearch(x.topics, max(after, prefix))
	if found && x.topics[first] == after {
		first++
	}
	page := make([]Message, 0, most)
	for _, topic := range x.topics[first:] {
		if len(page) == most || !strings.HasPrefix(topic, prefix) {
			break
		}
		if !matches(filters, topic, false) {
			continue
		}
		if v := g.values.table.Get(topic); v != nil && !v.Deleted() && (len(filters) > 0 || !v.Hidden) {
			page = append(page, g.values.currentOf(v))
		}
	}
	return page
}

// commonPrefix returns a text with which every topic begins that matches one of the filters.
func commonPrefix(filters []wire.Filter) (prefix string) {
	for i, f := range filters {
		fixed := f.String()
		if wildcard := strings.IndexAny(fixed, "+#"); wildcard >= 0 {
			fixed = strings.TrimSuffix(fixed[:wildcard], "/") // The filter a/# also matches the topic a.
		}
		if i == 0 {
			prefix = fixed
		}
		for !strings.HasPrefix(fixed, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return prefix
}

// CountValues returns the length of the result of [Log.Values], or more than limit if it is longer.
// For filters without a wildcard, it returns their number.
func (g *Log) CountValues(filters []wire.Filter, limit int) (count int) {
	if len(filters) > 0 && !slices.ContainsFunc(filters, hasWildcard) {
		return len(filters)
	}
	for _, v := range g.values.table.Since(0) {
		if count > limit {
			break
		}
		if !v.Deleted() && matches(filters, v.Topic, v.Hidden) {
			count++
		}
	}
	return count
}
