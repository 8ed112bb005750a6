package wire

import (
	"errors"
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
