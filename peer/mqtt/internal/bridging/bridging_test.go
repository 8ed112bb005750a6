package bridging

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hearsay/peer/mqtt/internal/packet"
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

// The far end takes messages in order, hangs up over poison, and answers in any order. The line breaks at any time.
func TestAWindowPassesOverOnlyPoisonAndLetsGoInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		poison := rapid.SliceOfN(rapid.Bool(), 1, 30).Draw(t, "poison")
		limit := rapid.IntRange(1, 8).Draw(t, "limit")
		var w Window[int]
		for i := range poison {
			w.Add(i)
		}
		var sent, answers []uint16
		settled := map[int]bool{}
		reconnect := func() {
			sent, answers = nil, nil
			w.Connect(limit)
		}
		reconnect()
		released := 0
		step := func(action int) {
			switch {
			case action == 0:
				if m, id := w.Next(); m != nil {
					w.Sent(true)
					sent = append(sent, id)
				}
			case action == 1 && len(sent) > 0 && poison[*w.Awaiting(sent[0])]:
				if refused := w.HungUp(packet.NotAuthorized); refused != nil && !poison[*refused] {
					t.Fatalf("message %d is passed over", *refused)
				} else if refused != nil {
					settled[*refused] = true
				}
				reconnect()
			case action == 1 && len(sent) > 0:
				answers = append(answers, sent[0])
				sent = sent[1:]
			case action == 2 && len(answers) > 0:
				last := answers[len(answers)-1]
				answers = answers[:len(answers)-1]
				settled[*w.Awaiting(last)] = true
				w.Answered(last)
			case action == 3:
				if w.HungUp(packet.ShuttingDown) != nil {
					t.Fatal("a message is blamed for a stop")
				}
				reconnect()
			}
			if len(sent)+len(answers) > limit {
				t.Fatalf("%d messages are on their way", len(sent)+len(answers))
			}
			for m, ok := w.Take(); ok; m, ok = w.Take() {
				if m != released || !settled[m] {
					t.Fatalf("message %d is let go after %d others; that it was answered is %v", m, released, settled[m])
				}
				released++
			}
		}
		for _, action := range rapid.SliceOfN(rapid.SampledFrom([]int{0, 0, 0, 1, 1, 2, 2, 3}), 0, 200).Draw(t, "actions") {
			step(action)
		}
		for i := range 12 * len(poison) {
			step(i % 3)
		}
		if released != len(poison) {
			t.Fatalf("it is stuck at message %d", released)
		}
	})
}
