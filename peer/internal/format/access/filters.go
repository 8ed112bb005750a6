package access

import (
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

// AllowAll reports whether the client has right on every topic that filter matches. A single rule
// must grant it for all of those topics, and no deny rule that takes precedence may match any of
// them.
func (rules Rules) AllowAll(right Right, filter wire.Filter) bool {
	for _, list := range [2][]rule{rules.own, rules.patterns} {
		denies := func(r rule) bool { return r.rights == 0 && reachOf(r.filter, filter) != none }
		grants := func(r rule) bool { return r.rights&right != 0 && reachOf(r.filter, filter) == all }
		if slices.ContainsFunc(list, denies) {
			return false
		}
		if slices.ContainsFunc(list, grants) {
			return true
		}
	}
	return false
}

// reach says whether a rule matches none, some or all of the topics that a filter matches.
type reach int

const (
	none reach = iota
	some
	all
)

func reachOf(rule, filter wire.Filter) reach {
	if strings.HasPrefix(rule.String(), "$") != strings.HasPrefix(filter.String(), "$") {
		return none
	}
	has := strings.Split(rule.String(), "/")
	wants := strings.Split(filter.String(), "/")
	found := all
	for i := 0; ; i++ {
		switch {
		case i < len(has) && has[i] == "#":
			return found
		case i < len(wants) && wants[i] == "#":
			return some
		case i == len(has) && i == len(wants):
			return found
		case i == len(has) || i == len(wants):
			return none
		case has[i] == wants[i] || has[i] == "+":
		case wants[i] == "+":
			found = some
		default:
			return none
		}
	}
}
