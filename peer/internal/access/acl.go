package access

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"hearsay/peer/wire"
)

// Right is what a rule grants.
type Right byte

// The rights. A rule without any denies.
const (
	Read Right = 1 << iota
	Write
)

var rightWords = map[string]Right{"read": Read, "write": Write, "readwrite": Read | Write, "deny": 0}

// ACL is the rules of an ACL file.
type ACL struct {
	users    map[string]Rules // the empty name has those of anonymous clients
	patterns Rules            // for all clients, with %u and %c
}

// Rules are those of one client. Deny wins, and what is not listed is denied.
type Rules []rule

type rule struct {
	filter wire.Filter
	rights Right
}

// ParseACL reads `user`, `topic` and `pattern` lines. An error names its line.
func ParseACL(text string) (*ACL, error) {
	a := &ACL{users: map[string]Rules{}}
	user := ""
	for number, line := range lines(text) {
		word, rest := cutWord(line)
		if rest == "" || word != "user" && word != "topic" && word != "pattern" {
			return nil, fmt.Errorf("line %d: write `user NAME`, `topic [ACCESS] FILTER` or `pattern [ACCESS] FILTER`", number)
		}
		if word == "user" {
			user = rest
			continue
		}
		r, err := parseRule(rest)
		switch {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", number, err)
		case word == "pattern":
			a.patterns = append(a.patterns, r)
		default:
			a.users[user] = append(a.users[user], r)
		}
	}
	return a, nil
}

func cutWord(text string) (word, rest string) {
	if i := strings.IndexFunc(text, unicode.IsSpace); i >= 0 {
		return text[:i], strings.TrimSpace(text[i:])
	}
	return text, ""
}

func parseRule(text string) (rule, error) {
	word, filter := cutWord(text)
	if filter == "" {
		word = "readwrite"
		filter = text
	}
	rights, known := rightWords[word]
	if !known {
		return rule{}, fmt.Errorf("%.32q is no access: write read, write, readwrite or deny", word)
	}
	parsed, err := wire.ParseFilter(filter)
	return rule{parsed, rights}, err
}

// Users are those who have rules of their own, in order.
func (a *ACL) Users() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.users)), func(user string) bool { return user == "" })
}

// For returns the rules of a client. An anonymous one has the empty user.
func (a *ACL) For(user, clientID string) Rules {
	rules := slices.Clone(a.users[user])
	names := strings.NewReplacer("%u", user, "%c", clientID)
	for _, p := range a.patterns {
		text := p.filter.String()
		if strings.Contains(text, "%u") && !isLevel(user) || strings.Contains(text, "%c") && !isLevel(clientID) {
			continue
		}
		// A filter that has become too long matches no topic.
		if filter, err := wire.ParseFilter(names.Replace(text)); err == nil {
			rules = append(rules, rule{filter, p.rights})
		}
	}
	return rules
}

// isLevel reports whether a name can stand in a filter without widening it.
func isLevel(name string) bool { return name != "" && !strings.ContainsAny(name, "+#/") }

// Allow reports whether the rules grant a right to a topic.
func (rules Rules) Allow(right Right, topic string) (allowed bool) {
	for _, r := range rules {
		if !r.filter.Match(topic) {
			continue
		}
		if r.rights == 0 {
			return false
		}
		allowed = allowed || r.rights&right != 0
	}
	return allowed
}
