package bridging

import (
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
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
		{"$hearsay/#=x/", "a", "cannot cross a bridge"},
		{"a", "b=$hearsay/", "cannot cross a bridge"},
		{"a", "$SYS/#", "give a prefix"},
		{"a=$SYS/shop/", "b", "give a prefix"},
		{"$SYS/#", "b", "give a prefix"},
		{"a/*", "b", "not a wildcard"},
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

func TestTheFirstRouteThatMatchesGivesThePrefix(t *testing.T) {
	routes, err := ParseRoutes([]string{"sales/eu/#=eu/", "sales/#", "sales/#=never/", "alarm"})
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]string{"sales/eu/1": "eu/sales/eu/1", "sales/us": "sales/us", "prices": ""} {
		if got, crosses := routes.Map(topic); got != want || crosses != (want != "") {
			t.Errorf("%s becomes %q; that it crosses is %v", topic, got, crosses)
		}
	}
	if got := routes.Filters(); !slices.Equal(got, []string{"alarm", "sales/#", "sales/eu/#"}) {
		t.Errorf("the filters are %q", got)
	}
}

func TestLossesAddUpAndAGapCountsAsOneMessage(t *testing.T) {
	var sum Loss
	for _, step := range []struct {
		adds, text string
		count      uint64
	}{{"2", "2", 2}, {"3", "5", 5}, {"unknown", "unknown", 6}, {"1", "unknown", 7}} {
		sum.Add(ParseLoss(step.adds))
		if sum.String() != step.text || sum.Count() != step.count {
			t.Errorf("after %s the loss is %v, and counts as %d", step.adds, sum, sum.Count())
		}
	}
}
