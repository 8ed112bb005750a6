package access

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

// Right is a set of permissions that an ACL rule grants: Read, Write or both.
type Right byte

// The rights. A rule without any right denies access.
const (
	Read Right = 1 << iota
	Write
)

var rightWords = map[string]Right{"read": Read, "write": Write, "readwrite": Read | Write, "deny": 0}

// ACL is the rules of an ACL file.
type ACL struct {
	users    map[string][]rule // by user name; the empty name has the rules for anonymous clients
	patterns []rule            // rules for all clients, which may contain %u and %c
	Doubts   []Doubt
}

// Rules are the ACL rules that apply to one client. As in Mosquitto, the user's own rules are checked first. The patterns apply
// only if those rules neither grant nor deny the access. Within each of the two lists, a deny rule wins. Anything that is not
// listed is denied.
type Rules struct{ own, patterns []rule }

type rule struct {
	filter wire.Filter
	rights Right
}

// ParseACL reads `user`, `topic` and `pattern` lines. An error names its line.
func ParseACL(text string) (*ACL, error) {
	if err := checkText(text); err != nil {
		return nil, err
	}
	a := &ACL{users: map[string][]rule{}}
	user := ""
	for number, line := range lines(text) {
		word, rest := cutWord(line)
		if rest == "" || word != "user" && word != "topic" && word != "pattern" {
			return nil, fmt.Errorf("line %d: write `user NAME`, `topic [ACCESS] FILTER` or `pattern [ACCESS] FILTER`", number)
		}
		if word == "user" {
			user = rest
			if d, found := doubtOf(number, "name", user); found {
				a.Doubts = append(a.Doubts, d)
			}
			continue
		}
		r, err := parseRule(rest)
		if d, found := doubtOf(number, "filter", filterIn(rest)); found {
			a.Doubts = append(a.Doubts, d)
			// A trailing comment or quotes probably caused the parse error, so report that instead.
			if err != nil {
				err = errors.New(d.Text + ": " + d.Remedy)
			}
		}
		err = cmp.Or(checkRule(line, rest), err)
		switch {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", number, err)
		case word == "pattern":
			a.patterns = append(a.patterns, r)
			if d, found := doubtOfPattern(number, user, r); found {
				a.Doubts = append(a.Doubts, d)
			}
		default:
			a.users[user] = append(a.users[user], r)
		}
	}
	return a, nil
}

// doubtOfPattern checks for a pattern that seems to belong to the user above it. A pattern with %u
// or %c is clearly meant for all clients.
func doubtOfPattern(number int, user string, r rule) (_ Doubt, found bool) {
	filter := r.filter.String()
	if user == "" || strings.Contains(filter, "%u") || strings.Contains(filter, "%c") {
		return Doubt{}, false
	}
	return Doubt{
		Line:   number,
		Text:   fmt.Sprintf("a pattern applies to all clients, and not only to the user %.64q above it", user),
		Remedy: "write `topic` in place of `pattern`, or move the line above the first `user` line if it is meant for all",
	}, true
}

func cutWord(text string) (word, rest string) {
	if i := strings.IndexAny(text, blanks); i >= 0 {
		return text[:i], strings.Trim(text[i:], blanks)
	}
	return text, ""
}

// filterIn returns a rule's filter: the text without the leading access type, if there is one.
func filterIn(text string) string {
	word, filter := cutWord(text)
	if _, known := rightWords[word]; known {
		return filter
	}
	return text
}

func parseRule(text string) (rule, error) {
	word, filter := cutWord(text)
	if filter == "" {
		word = "readwrite"
		filter = text
	}
	rights, known := rightWords[word]
	if !known {
		return rule{}, fmt.Errorf("%.32q is not an access type: write read, write, readwrite or deny", word)
	}
	parsed, err := wire.ParseFilter(filter)
	return rule{parsed, rights}, err
}

// Users returns the sorted names of the users that have their own rules.
func (a *ACL) Users() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.users)), func(user string) bool { return user == "" })
}

// For returns the rules for a client. For an anonymous client, user is empty.
func (a *ACL) For(user, clientID string) Rules {
	rules := Rules{own: a.users[user]}
	if strings.ContainsAny(user+clientID, "+#") { // a wildcard in a name would widen a pattern
		return rules
	}
	names := strings.NewReplacer("%u", user, "%c", clientID)
	for _, p := range a.patterns {
		text := p.filter.String()
		if user == "" && strings.Contains(text, "%u") {
			continue
		}
		filter, err := wire.ParseFilter(names.Replace(text))
		switch {
		case err == nil:
			rules.patterns = append(rules.patterns, rule{filter, p.rights})
		// Substituting the user name or client ID has made this deny pattern invalid, for example
		// too long. Skipping only this pattern could allow a topic that it should deny, so drop all
		// patterns.
		case p.rights == 0:
			return Rules{own: rules.own}
		}
	}
	return rules
}

// Equal reports whether rules and other have the same rules in the same order.
func (rules Rules) Equal(other Rules) bool {
	same := func(a, b rule) bool { return a.rights == b.rights && a.filter.String() == b.filter.String() }
	return slices.EqualFunc(rules.own, other.own, same) && slices.EqualFunc(rules.patterns, other.patterns, same)
}

// Allow reports whether the rules grant a right to a topic.
func (rules Rules) Allow(right Right, topic string) (allowed bool) {
	for _, list := range [2][]rule{rules.own, rules.patterns} {
		for _, r := range list {
			if !r.filter.Match(topic) {
				continue
			}
			if r.rights == 0 {
				return false
			}
			allowed = allowed || r.rights&right != 0
		}
		if allowed {
			return true
		}
	}
	return false
}
