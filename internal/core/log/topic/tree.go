package topic

import (
	"slices"
	"strings"
)

// Tree contains subscribers by their filters. The zero value is empty.
type Tree[S comparable] struct {
	byStem map[string]Set[*group[S]]
}

// group is the subscribers of one filter.
type group[S comparable] struct {
	filter      string
	subscribers []S
}

func (g *group[S]) String() string { return g.filter }

// stemOf returns the levels of a filter before its first wildcard.
func stemOf(filter string) string {
	i := strings.IndexByte(filter, '+')
	if i < 0 {
		i = strings.IndexByte(filter, '#') // It can only be the last level.
	}
	if i >= 0 {
		return filter[:max(i-1, 0)]
	}
	return filter
}

// Add subscribes s to a valid filter.
func (t *Tree[S]) Add(filter string, s S) {
	if t.byStem == nil {
		t.byStem = map[string]Set[*group[S]]{}
	}
	groups := t.byStem[stemOf(filter)]
	if g := groups.Get(filter); g != nil {
		g.subscribers = append(g.subscribers, s)
		return
	}
	groups.Add(&group[S]{filter, []S{s}})
	t.byStem[stemOf(filter)] = groups
}

// Remove undoes every Add of s to the filter. If the filter then has no subscribers, Remove frees its memory.
func (t *Tree[S]) Remove(filter string, s S) {
	stem := stemOf(filter)
	groups := t.byStem[stem]
	g := groups.Get(filter)
	if g == nil {
		return
	}
	g.subscribers = slices.DeleteFunc(g.subscribers, func(other S) bool { return other == s })
	switch {
	case len(g.subscribers) > 0:
	case groups.Len() == 1:
		delete(t.byStem, stem)
	default:
		groups.Remove(filter)
		t.byStem[stem] = groups
	}
}

// Empty reports whether the tree has no subscriber.
func (t *Tree[S]) Empty() bool { return len(t.byStem) == 0 }

// Match calls visit for the subscribers whose filters may match a topic.
func (t *Tree[S]) Match(topic string, visit func(S)) {
	for end := range len(topic) + 1 {
		if end > 0 && end < len(topic) && topic[end] != '/' {
			continue
		}
		groups := t.byStem[topic[:end]]
		groups.Match(topic, func(g *group[S]) {
			for _, s := range g.subscribers {
				visit(s)
			}
		})
	}
}
