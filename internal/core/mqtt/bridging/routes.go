package bridging

import (
	"fmt"
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

// Route selects the topics that a bridge forwards in one direction, and the prefix to add. Its text is FILTER or
// FILTER=PREFIX.
type Route struct {
	Filter wire.Filter
	Prefix string
}

// Routes lists the routes of one direction. The first route that matches a topic applies.
type Routes []Route

// ParseRoutes parses routes of the form FILTER or FILTER=PREFIX, and ignores spaces around each part.
// It splits at the last equals sign, so the filter a=b without a prefix must be written as "a=b=".
func ParseRoutes(texts []string) (routes Routes, err error) {
	for _, text := range texts {
		var r Route
		filter := text
		if i := strings.LastIndexByte(text, '='); i >= 0 {
			filter = text[:i]
			r.Prefix = strings.TrimSpace(text[i+1:])
		}
		filter = strings.TrimSpace(filter)
		if strings.Contains(filter, "*") {
			return nil, fmt.Errorf("the * in %.64q is not a wildcard: write + for one level, or # for all that follow", filter)
		}
		if r.Filter, err = wire.ParseFilter(filter); err != nil {
			return nil, err
		}
		if r.Prefix != "" && (wire.CheckTopic(r.Prefix) != nil || !strings.HasSuffix(r.Prefix, "/")) {
			return nil, fmt.Errorf("the prefix %.64q must be a topic without wildcards, and end with a slash, as in sales/#=shops/7/", r.Prefix)
		}
		for _, side := range []string{filter, r.target()} {
			if first, _, _ := strings.Cut(side, "/"); first == "$hearsay" || first == "$share" {
				return nil, fmt.Errorf("topics that begin with %s cannot cross a bridge: leave %.64q out", first, text)
			}
		}
		if strings.HasPrefix(r.target(), "$SYS") {
			return nil, fmt.Errorf("each side has topics under $SYS of its own: give a prefix outside it, as in %s=far/", r.Filter)
		}
		routes = append(routes, r)
	}
	return routes, nil
}

// target returns the filter that matches the route's topics after the prefix is added.
func (r Route) target() string { return r.Prefix + r.Filter.String() }

// Map returns the name of topic on the other side of the bridge, and whether any route forwards it.
func (routes Routes) Map(topic string) (string, bool) {
	for _, r := range routes {
		if r.Filter.Match(topic) {
			return r.Prefix + topic, true
		}
	}
	return "", false
}

// Filters returns the routes' topic filters, sorted and without duplicates.
func (routes Routes) Filters() (texts []string) {
	for _, r := range routes {
		texts = append(texts, r.Filter.String())
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// CheckDirections returns an error if the routes would forward some topic in both directions.
func CheckDirections(out, in Routes) error {
	for _, i := range in {
		for _, o := range out {
			if Overlap(o.Filter.String(), i.target()) || Overlap(o.target(), i.Filter.String()) {
				return fmt.Errorf("%s comes in and %s goes out, so a topic would cross both ways: each topic has one writing site, so narrow a filter, or give it a prefix", i.Filter, o.Filter)
			}
		}
	}
	return nil
}

// Overlap reports whether some topic matches two filters.
func Overlap(a, b string) bool {
	isWild := func(filter string) bool { return filter[0] == '+' || filter[0] == '#' }
	if isWild(a) && b[0] == '$' || isWild(b) && a[0] == '$' {
		return false
	}
	x := strings.Split(a, "/")
	y := strings.Split(b, "/")
	for ; len(x) > 0 && len(y) > 0; x, y = x[1:], y[1:] {
		switch {
		case x[0] == "#" || y[0] == "#":
			return true
		case x[0] != y[0] && x[0] != "+" && y[0] != "+":
			return false
		}
	}
	rest := slices.Concat(x, y)
	return len(rest) == 0 || rest[0] == "#"
}
