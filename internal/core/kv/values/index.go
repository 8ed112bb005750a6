package values

import (
	"cmp"
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

const (
	// scanUpTo is the number of changes up to which a scan is cheaper than a search.
	scanUpTo = 256
	// scanShare is how many changes a scan passes in the time that a search needs for one topic.
	scanShare = 16
)

// topicIndex has the table's topics in order. The first search builds it, so a table that nobody searches pays nothing.
type topicIndex struct {
	sorted []string // nil while there is no index; it may have topics that have left the table
	added  []string // the topics that have entered the table since the last search
}

// indexTopic records that a topic enters the table. It drops an index that is mostly outdated.
func (t *Table) indexTopic(topic string) {
	x := &t.index
	switch {
	case x.sorted == nil:
	case len(x.sorted)+len(x.added) > 2*len(t.byTopic)+scanUpTo:
		*x = topicIndex{}
	default:
		x.added = append(x.added, topic)
	}
}

// Topics returns the topics that begin with prefix, in order. Some may have left the table. The list is valid until the table
// changes.
func (t *Table) Topics(prefix string) []string {
	x := &t.index
	if x.sorted == nil {
		x.sorted = make([]string, 0, len(t.byTopic))
		for topic := range t.byTopic {
			x.sorted = append(x.sorted, topic)
		}
		slices.Sort(x.sorted)
	}
	x.merge()
	first, _ := slices.BinarySearch(x.sorted, prefix)
	rest := x.sorted[first:]
	count, _ := slices.BinarySearchFunc(rest, prefix, func(topic, prefix string) int {
		if strings.HasPrefix(topic, prefix) {
			return -1
		}
		return 1
	})
	return rest[:count]
}

// merge moves the added topics among the sorted ones.
func (x *topicIndex) merge() {
	slices.Sort(x.added)
	added := slices.DeleteFunc(slices.Compact(x.added), func(topic string) bool {
		_, known := slices.BinarySearch(x.sorted, topic)
		return known
	})
	known := len(x.sorted)
	x.sorted = append(x.sorted, added...)
	for i, topic := range slices.Backward(added) { // Merge from the end, which needs no second list.
		at, _ := slices.BinarySearch(x.sorted[:known], topic)
		copy(x.sorted[at+i+1:], x.sorted[at:known])
		x.sorted[at+i] = topic
		known = at
	}
	x.added = nil
}

// Candidates is like Since, but may leave out changes that match none of the filters. It does so if the filters select at most
// the given number of topics, and a small part of the changes. Without filters, it leaves out nothing.
func (t *Table) Candidates(revision uint64, filters []wire.Filter, most int) []*Value {
	changes := t.Since(revision)
	room := min(most, len(changes)/scanShare)
	if len(changes) <= scanUpTo || len(filters) == 0 || len(filters) > room {
		return changes
	}
	var topics []string
	for _, f := range filters {
		stem, hasWildcard := f.Stem()
		if hasWildcard && stem == "" {
			return changes
		}
		topics = append(topics, stem) // The filter a/# also matches the topic a.
		if !hasWildcard {
			continue
		}
		below := t.Topics(stem + "/")
		if len(topics)+len(below) > room {
			return changes
		}
		topics = append(topics, below...)
	}
	var found []*Value
	for _, topic := range topics {
		if v := t.byTopic[topic]; v != nil && v.Revision > revision {
			found = append(found, v)
		}
	}
	slices.SortFunc(found, func(a, b *Value) int { return cmp.Compare(a.Revision, b.Revision) })
	return slices.Compact(found)
}
