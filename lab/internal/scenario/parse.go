package scenario

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/units"
)

// reader goes through the nodes of a file, and collects all that is wrong with it.
type reader struct {
	file string
	errs []complaint

	nodes bool // the file is for a user's own nodes
	// unknownWorkload is set if the file's workload could not be read. Nothing can then be said about what fits it.
	unknownWorkload bool
}

// maxComplaints is how many are shown; the first one of a misread file causes most of the others.
const maxComplaints = 20

type complaint struct {
	line int
	text string
}

// fail complains of a line. The remedy says what would be right.
func (r *reader) fail(line int, what, remedy string, args ...any) {
	r.errs = append(r.errs, complaint{line, fmt.Sprintf("%s:%d: %s; %s", r.file, line, what, fmt.Sprintf(remedy, args...))})
}

// err is all that was complained of, by line.
func (r *reader) err() error {
	slices.SortStableFunc(r.errs, func(a, b complaint) int { return cmp.Compare(a.line, b.line) })
	var errs []error
	for _, c := range r.errs[:min(len(r.errs), maxComplaints)] {
		errs = append(errs, errors.New(c.text))
	}
	if more := len(r.errs) - maxComplaints; more > 0 {
		errs = append(errs, fmt.Errorf("%s: and %d more", r.file, more))
	}
	return errors.Join(errs...)
}

// fields are the keys that a mapping may have, each with where its value goes: see value.
type fields map[string]any

// whole is where a whole number goes that has limits.
type whole struct {
	to          *int
	least, most int
}

// mapping reads a mapping whose keys are known, and returns those that are there. what names it in complaints.
func (r *reader) mapping(n *yaml.Node, what string, f fields) (had map[string]bool) {
	had = map[string]bool{}
	names := strings.Join(slices.Sorted(maps.Keys(f)), ", ")
	if n.Kind != yaml.MappingNode {
		r.fail(n.Line, what+" is not written as NAME: VALUE", "the possible names are: %s", names)
		return had
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		to, known := f[key.Value]
		switch {
		case !known && cutByComma(n, i):
			r.fail(key.Line, fmt.Sprintf("%s has no %q", what, key.Value), "%s; the possible names are: %s", quoteComma, names)
		case known && cutByComma(n, i):
			r.failWithoutValue(key)
		case !known:
			r.fail(key.Line, fmt.Sprintf("%s has no %q", what, key.Value), "the possible names are: %s", names)
		case had[key.Value]:
			r.fail(key.Line, fmt.Sprintf("%s has %q twice", what, key.Value), "remove one of them")
		case !r.alias(value):
			r.value(value, key.Value, to)
		}
		had[key.Value] = true
	}
	return had
}

const quoteComma = `a comma between braces ends a value, so quote a text that has one, as in "1,10"`

// cutByComma reports whether the key at i of a mapping can be the rest of the value before it: YAML reads {a: 1,10} as two keys.
func cutByComma(n *yaml.Node, i int) bool {
	value := n.Content[i+1]
	return n.Style&yaml.FlowStyle != 0 && i > 0 && null(value) && value.Value == ""
}

// failWithoutValue complains of a key that is right in itself, and of which cutByComma holds.
func (r *reader) failWithoutValue(key *yaml.Node) {
	r.fail(key.Line, fmt.Sprintf("%q has no value", key.Value), "write one after a colon; %s", quoteComma)
}

// alias complains of a value that is written elsewhere in the file.
func (r *reader) alias(n *yaml.Node) bool {
	is := n.Kind == yaml.AliasNode || n.Anchor != ""
	if is {
		r.fail(n.Line, "anchors and aliases are not read", "write the value out")
	}
	return is
}

// list reads a list, one element after the other.
func (r *reader) list(n *yaml.Node, what string, read func(*yaml.Node)) {
	switch {
	case n.Kind != yaml.SequenceNode:
		r.fail(n.Line, what+" is no list", "begin each of its lines with a hyphen")
		return
	case len(n.Content) == 0:
		r.fail(n.Line, what+" is an empty list", "a scenario needs steps and expectations")
		return
	case len(n.Content) > maxSteps:
		r.fail(n.Line, fmt.Sprintf("%s has %d entries", what, len(n.Content)), "it can have %d", maxSteps)
		return
	}
	for _, e := range n.Content {
		if !r.alias(e) {
			read(e)
		}
	}
}

func null(n *yaml.Node) bool { return n.Tag == "!!null" }

// value reads what stands behind a name into a variable of one of these types, or hands it to a function.
func (r *reader) value(n *yaml.Node, what string, to any) {
	switch to := to.(type) {
	case func(*yaml.Node):
		to(n)
		return
	case *peers:
		*to = r.peers(n, what)
		return
	}
	s := n.Value
	switch {
	case n.Kind == yaml.MappingNode:
		r.fail(n.Line, what+" takes one value, and not NAME: VALUE", "write the value alone after the colon")
		return
	case n.Kind == yaml.SequenceNode:
		r.fail(n.Line, what+" takes one value, and not a list", "write the value alone after the colon")
		return
	case n.Kind != yaml.ScalarNode || null(n):
		r.fail(n.Line, what+" has no value", "write one after the colon")
		return
	}
	ok, remedy := true, ""
	switch to := to.(type) {
	case *string:
		*to = s
	case *bool:
		on, err := units.ParseSwitch(s)
		*to, remedy = on, "it is true or false"
		ok = err == nil
	case whole:
		v, err := strconv.Atoi(s)
		if ok = err == nil && v >= to.least && v <= to.most; ok {
			*to.to = v
		}
		remedy = fmt.Sprintf("it is a whole number from %d to %d", to.least, to.most)
	case *float64:
		v, err := strconv.ParseFloat(s, 64)
		*to, remedy = v, "it is a number from 0 to 1000"
		ok = err == nil && v >= 0 && v <= 1000
	case *time.Duration:
		d, err := units.ParseDuration(s)
		*to, remedy = d, fmt.Sprintf("write a time with its unit, such as 500ms, 20s or 5m (up to %v)", maxFor)
		ok = err == nil && d > 0 && d <= maxFor
	case encoding.TextUnmarshaler:
		if err := to.UnmarshalText([]byte(s)); err != nil {
			wrong, right, _ := strings.Cut(err.Error(), ": write it") // as all of package quantity's errors do
			r.fail(n.Line, what+": "+wrong, "write it%s", right)
		}
	default:
		panic(fmt.Sprintf("nothing is read into a %T", to))
	}
	if !ok {
		r.fail(n.Line, fmt.Sprintf("%s is %q", what, s), "%s", remedy)
	}
}
