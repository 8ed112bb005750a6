package wire

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestFiltersMatchAsInMQTT(t *testing.T) {
	for _, test := range []struct{ filter, matches, others string }{
		{"a/b", "a/b", "a a/ a/b/ a/b/c A/b /a/b"},
		{"a/#", "a a/ a/b a/b/c", "ab b/a /a"},
		{"a/+", "a/ a/b", "a a/b/ a/b/c"},
		{"+", "a", "/a a/ $a"},
		{"+/+", "/a a/b /", "a $SYS/a"},
		{"+/b/#", "a/b /b a/b/c", "b a/c $a/b"},
		{"#", "a / a/b a/$b", "$SYS $SYS/a"},
		{"$SYS/#", "$SYS $SYS/a", "SYS"},
		{"a//b", "a//b", "a/b"},
	} {
		f, err := ParseFilter(test.filter)
		if err != nil {
			t.Fatal(err)
		}
		for _, topic := range strings.Fields(test.matches) {
			if !f.Match(topic) {
				t.Errorf("%s does not match %s", f, topic)
			}
		}
		for _, topic := range append(strings.Fields(test.others), "") {
			if f.Match(topic) {
				t.Errorf("%s matches %q", f, topic)
			}
		}
	}
}

func TestBadFiltersAreRefused(t *testing.T) {
	for _, text := range []string{"", "a#", "a/b+", "#/a", "a/#/", "++", "a\n", "\xff", strings.Repeat("a", MaxTopic+1)} {
		if _, err := ParseFilter(text); !errors.Is(err, ErrBadTopic) {
			t.Errorf("%q: the error is %v", text, err)
		}
	}
}

// matchByLevels is the rule of MQTT 5, section 4.7, without its exception for $.
func matchByLevels(filter, topic []string) bool {
	switch {
	case len(filter) > 0 && filter[0] == "#":
		return true
	case len(filter) == 0 || len(topic) == 0:
		return len(filter) == len(topic)
	}
	return (filter[0] == "+" || filter[0] == topic[0]) && matchByLevels(filter[1:], topic[1:])
}

func TestEveryShortFilterMatchesLevelByLevel(t *testing.T) {
	texts := []string{""}
	for i := 0; len(texts[i]) < 5; i++ {
		for _, c := range "ab/+#" {
			texts = append(texts, texts[i]+string(c))
		}
	}
	topics := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return CheckTopic(text) != nil })
	for _, text := range texts {
		filter, err := ParseFilter(text)
		if err != nil {
			continue
		}
		for _, topic := range topics {
			if want := matchByLevels(strings.Split(text, "/"), strings.Split(topic, "/")); filter.Match(topic) != want {
				t.Fatalf("%q matches %q: %v", text, topic, !want)
			}
		}
	}
}
