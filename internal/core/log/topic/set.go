package topic

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// Set contains entries, keyed by filter. An entry's String method returns its filter, which must be valid. The zero value is
// empty.
//
// A Set is a sorted list. Filters with a common prefix are adjacent, so binary search replaces the nodes of a trie.
type Set[E fmt.Stringer] struct {
	sorted []E
}

// All lists the entries, sorted by filter. The caller must not change the list, which is valid until the set changes.
func (s *Set[E]) All() []E { return s.sorted }

// Len is the number of entries.
func (s *Set[E]) Len() int { return len(s.sorted) }

// Get returns the entry of a filter, or the zero value.
func (s *Set[E]) Get(filter string) (entry E) {
	if i, found := seek(s.sorted, 0, filter); found {
		return s.sorted[i]
	}
	return entry
}

// Add adds an entry, unless the set already has one with the same filter. It reports whether it added the entry.
func (s *Set[E]) Add(entry E) bool {
	i, found := seek(s.sorted, 0, entry.String())
	if !found {
		s.sorted = slices.Insert(s.sorted, i, entry)
	}
	return !found
}

// Remove removes the entry of a filter, if there is one.
func (s *Set[E]) Remove(filter string) {
	if i, found := seek(s.sorted, 0, filter); found {
		s.sorted = slices.Delete(s.sorted, i, i+1)
	}
	if len(s.sorted) < cap(s.sorted)/4 {
		s.sorted = append([]E(nil), s.sorted...)
	}
}

// Match calls visit for the entries whose filters may match a topic.
func (s *Set[E]) Match(topic string, visit func(E)) { match(s.sorted, 0, topic, visit) }

// fewFilters is the number of filters up to which a linear scan is faster than a binary search.
const fewFilters = 4

// match implements Match for filters that share their first skip bytes. Those bytes have matched the topic's earlier levels,
// and topic contains the remaining levels.
func match[E fmt.Stringer](list []E, skip int, topic string, visit func(E)) {
	if len(list) <= fewFilters {
		for _, entry := range list {
			if matches(entry.String()[skip:], topic) {
				visit(entry)
			}
		}
		return
	}
	visitEqual(list, skip, "#", visit)
	name, rest, more := strings.Cut(topic, "/")
	for _, level := range [2]string{name, "+"} {
		if !more {
			visitEqual(list, skip, level, visit)
			visitEqual(list, skip, level+"/#", visit)
			continue
		}
		first, _ := seek(list, skip, level+"/")
		end, _ := seek(list, skip, level+"0") // '0' follows '/' in ASCII, so this is the end of the prefix range
		match(list[first:end], skip+len(level)+1, rest, visit)
	}
}

// matches compares the remaining levels of a filter and a topic.
func matches(filter, topic string) bool {
	for filter != "#" && filter != topic {
		want, filterRest, filterGoesOn := strings.Cut(filter, "/")
		level, topicRest, topicGoesOn := strings.Cut(topic, "/")
		if want != level && want != "+" {
			return false
		}
		if !topicGoesOn || !filterGoesOn {
			return topicGoesOn == filterGoesOn || filterRest == "#"
		}
		filter = filterRest
		topic = topicRest
	}
	return true
}

func visitEqual[E fmt.Stringer](list []E, skip int, rest string, visit func(E)) {
	if i, found := seek(list, skip, rest); found {
		visit(list[i])
	}
}

// seek returns the index of the first filter that is not less than rest, ignoring each filter's first skip bytes.
func seek[E fmt.Stringer](list []E, skip int, rest string) (index int, equal bool) {
	i := sort.Search(len(list), func(i int) bool { return list[i].String()[skip:] >= rest })
	return i, i < len(list) && list[i].String()[skip:] == rest
}
