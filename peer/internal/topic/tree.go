package topic

import (
	"slices"
	"strings"
)

// Tree holds subscribers by their filters. The zero value is empty.
type Tree[S comparable] struct {
	root node[S]
}

// node is one level of one or more filters.
type node[S comparable] struct {
	named    map[string]*node[S] // the next levels, by their names
	wildcard *node[S]            // the next level +
	exact    []S                 // subscribers whose filter ends here
	subtree  []S                 // subscribers whose filter goes on with #
}

// Add subscribes s to a valid filter.
func (t *Tree[S]) Add(filter string, s S) {
	n := &t.root
	for name := range strings.SplitSeq(filter, "/") {
		if name == "#" {
			n.subtree = append(n.subtree, s)
			return
		}
		if n.child(name) == nil {
			n.setChild(name, &node[S]{})
		}
		n = n.child(name)
	}
	n.exact = append(n.exact, s)
}

// Remove undoes every Add of s to the filter, and frees the nodes that only it needed.
func (t *Tree[S]) Remove(filter string, s S) { t.root.remove(filter, s) }

// Empty reports whether the tree has no subscriber.
func (t *Tree[S]) Empty() bool { return t.root.empty() }

// Match calls visit for the subscribers whose filters may match a topic.
func (t *Tree[S]) Match(topic string, visit func(S)) { t.root.match(topic, visit) }

func (n *node[S]) child(name string) *node[S] {
	if name == "+" {
		return n.wildcard
	}
	return n.named[name]
}

func (n *node[S]) setChild(name string, child *node[S]) {
	switch {
	case name == "+":
		n.wildcard = child
	case child == nil:
		delete(n.named, name)
	case n.named == nil:
		n.named = map[string]*node[S]{name: child}
	default:
		n.named[name] = child
	}
}

func (n *node[S]) empty() bool {
	return len(n.named)+len(n.exact)+len(n.subtree) == 0 && n.wildcard == nil
}

func (n *node[S]) remove(filter string, s S) {
	if filter == "#" {
		n.subtree = without(n.subtree, s)
		return
	}
	name, rest, more := strings.Cut(filter, "/")
	child := n.child(name)
	if child == nil {
		return
	}
	if more {
		child.remove(rest, s)
	} else {
		child.exact = without(child.exact, s)
	}
	if child.empty() {
		n.setChild(name, nil)
	}
}

func (n *node[S]) match(topic string, visit func(S)) {
	each(n.subtree, visit)
	name, rest, more := strings.Cut(topic, "/")
	for _, child := range [2]*node[S]{n.named[name], n.wildcard} {
		switch {
		case child == nil:
		case more:
			child.match(rest, visit)
		default:
			each(child.exact, visit)
			each(child.subtree, visit)
		}
	}
}

func each[S comparable](list []S, visit func(S)) {
	for _, s := range list {
		visit(s)
	}
}

func without[S comparable](list []S, s S) []S {
	return slices.DeleteFunc(list, func(other S) bool { return other == s })
}
