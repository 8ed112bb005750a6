package bridging

import (
	"slices"
	"strings"
	"testing"

	"hearsay/peer/wire"
)

// paths are all texts of up to so many levels.
func paths(depth int, levels ...string) []string {
	if depth == 1 {
		return levels
	}
	all := slices.Clone(levels)
	for _, rest := range paths(depth-1, levels...) {
		for _, level := range levels {
			all = append(all, level+"/"+rest)
		}
	}
	return all
}

func TestFiltersOverlapIfSomeTopicMatchesBoth(t *testing.T) {
	var filters []wire.Filter
	for _, text := range paths(3, "a", "$b", "+", "#") {
		if f, err := wire.ParseFilter(text); err == nil {
			filters = append(filters, f)
		}
	}
	topics := paths(3, "a", "$b")
	for _, a := range filters {
		for _, b := range filters {
			want := slices.ContainsFunc(topics, func(topic string) bool { return a.Match(topic) && b.Match(topic) })
			if Overlap(a.String(), b.String()) != want {
				t.Errorf("%v and %v: want %v", a, b, want)
			}
		}
	}
}

func TestRoutesThatCannotWorkAreRefused(t *testing.T) {
	for _, test := range []struct{ out, in, want string }{
		{"sales/#=shops/7/", "prices/#", ""},
		{"a=b=", "$SYS/#=far/", ""},
		{"sales/#=shops/7/", "sales/#=office/", ""},
		{"sales/#", "sales/1", "both ways"},
		{"sales/#=shops/7/", "shops/#=far/", "both ways"},
		{"#=shop/", "prices/#", "both ways"},
		{"sales/#=shops/7", "a", "end with a slash"},
		{"sales/#=shops/+/", "a", "without wildcards"},
		{"sales#", "a", "wildcard"},
		{"$hearsay/#=x/", "a", "cross no bridge"},
		{"a", "b=$hearsay/", "cross no bridge"},
		{"a", "$SYS/#", "give a prefix"},
		{"a=$SYS/shop/", "b", "give a prefix"},
		{"$SYS/#", "b", "give a prefix"},
		{"a/*", "b", "no wildcard"},
		{" house/# ", "house/1", "both ways"},
		{"temp/# = house/ ", "house/temp/1=far/", "both ways"},
	} {
		out, err := ParseRoutes([]string{test.out})
		var in Routes
		if err == nil {
			in, err = ParseRoutes([]string{test.in})
		}
		if err == nil {
			err = CheckDirections(out, in)
		}
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
