package oracle

import (
	"cmp"
	"strings"
	"testing"
)

func ruleOf(b *Breach) string { return cmp.Or(b, &Breach{}).Rule }

func TestWhatAReaderAndAGroupMustGet(t *testing.T) {
	for _, c := range []struct{ got, reader, group string }{
		{"a1 a2 b1", "", ""},
		{"b1 early a1 a2 unanswered", "", ""},
		{"a1 b1", "lost", "undone"},
		{"a1 a2 b1 a2", "twice", ""},
		{"a1 a2 b1 unanswered unanswered", "twice", ""},
		{"a2 a1 b1", "order", ""},
		{"a1 a2 b1 invented", "unexpected", "unexpected"},
	} {
		for isGroup, want := range map[bool]string{false: c.reader, true: c.group} {
			o := newSite()
			early := o.Send(o.till, "early", 0)
			r := o.Subscribe("reader", isGroup, 0)
			o.Acknowledge(early)
			o.sell(o.till, "a1")
			o.sell(o.till, "a2")
			o.sell(o.office, "b1")
			o.Send(o.till, "unanswered", 0)
			var breach *Breach
			for text := range strings.FieldsSeq(c.got) {
				breach = cmp.Or(breach, r.Get(text, false))
			}
			if got := ruleOf(cmp.Or(breach, o.Lost())); got != want {
				t.Errorf("%q, in a group %v: the rule %q is broken, want %q", c.got, isGroup, got, want)
			}
		}
	}
}

func TestAllPeersMustEndWithTheLastAcknowledgedValueOrALaterOne(t *testing.T) {
	o := newSite()
	o.set("price", "old")
	o.set("price", "last")
	o.Set(o.till, "price", "unanswered", 0)
	for _, c := range []struct{ first, second, want string }{
		{"last", "last", ""},
		{"unanswered", "unanswered", ""},
		{"last", "unanswered", "disagree"},
		{"old", "old", "reverted"},
		{"", "", "reverted"},
	} {
		tables := []map[string]string{{"price": c.first}, {"price": c.second}}
		if got := ruleOf(o.Values(tables)); got != c.want {
			t.Errorf("%v: the rule %q is broken, want %q", tables, got, c.want)
		}
	}
}
