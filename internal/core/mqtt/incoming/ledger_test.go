package incoming

import (
	"encoding/hex"
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// reopen is the ledger of the next connection, whose SUBSCRIBE has the ID 10.
func reopen(t *testing.T, l *Ledger) *Ledger {
	t.Helper()
	again := new(Ledger)
	for index := range Pages {
		l.Touch(index)
	}
	for index, text := range l.Changes() {
		if len(text) > wire.MaxBody-wire.MaxHead {
			t.Fatalf("a page has %d bytes", len(text))
		}
		if err := again.Load(index, text); err != nil {
			t.Fatal(err)
		}
	}
	again.Greeted(10)
	return again
}

func TestVerdictsOnATopicWhosePayloadOneHasCrossed(t *testing.T) {
	own, changed := &Value{Sum: 1, Own: true}, &Value{Sum: 2, Outgoing: true}
	stored := func(l *Ledger) { l.Received(11, true) }
	for _, test := range []struct {
		name  string
		comes func(*Ledger)
		sum   Sum
		value *Value
		want  Verdict
	}{
		{"a stored message is not published again", stored, 1, own, Drop},
		{"unless that renews its expiry", stored, 1, &Value{Sum: 1, Own: true, Expires: true}, Take},
		{"nor is its copy in the queue", func(l *Ledger) { l.Received(9, true) }, 1, own, Drop},
		{"a mesh that has lost the value gets it again", stored, 1, nil, Take},
		{"the ledger may lag behind the bridge's own value", stored, 1, &Value{Sum: 2, Own: true}, Take},
		{"a bridge that only sends reverts nothing", stored, 1, &Value{Sum: 2}, Overrule},
		{"and its changes win", stored, 3, &Value{Sum: 2}, Take},
		{"a write after a ping is live", func(l *Ledger) { l.Pinged(); l.Received(11, true) }, 3, changed, Echo},
		{"and after an unretained message", func(l *Ledger) { l.Received(11, false); l.Received(12, true) }, 3, changed, Echo},
		{"but not if that was queued", func(l *Ledger) { l.Received(9, false); l.Received(11, true) }, 3, changed, Overrule},
		{"or has overtaken the others", func(l *Ledger) { l.Received(0, false); l.Received(11, true) }, 3, changed, Overrule},
		{"a message beyond a gap in the IDs is live", func(l *Ledger) { l.Received(11, true); l.Received(90, true) }, 3, changed, Echo},
		{"but a stored message that it has overtaken is not", func(l *Ledger) {
			l.Received(11, true)
			l.Received(90, false)
			l.Received(12, true)
		}, 3, changed, Overrule},
		{"and is outdated if both have one topic", func(l *Ledger) {
			l.Received(11, true)
			l.Received(90, true)
			l.Took("t", 4, l.Judge("t", 4, changed))
			l.Received(12, true)
		}, 3, &Value{Sum: 4, Own: true}, Drop},
		{"live IDs that wrap around into the gap stay live", func(l *Ledger) {
			l.Received(11, true)
			for id := uint16(90); id != 14; id = next(id) {
				l.Received(id, true)
			}
		}, 3, changed, Echo},
		{"a late stored message still reverts nothing", func(l *Ledger) { l.Pinged(); l.Received(11, true) }, 1, changed, Overrule},
	} {
		l := new(Ledger)
		l.Took("t", 1, Take)
		l = reopen(t, l)
		test.comes(l)
		if got := l.Judge("t", test.sum, test.value); got != test.want {
			t.Errorf("%s: got %d, want %d", test.name, got, test.want)
		}
	}
}

func TestTheStoredFormatOfAPage(t *testing.T) {
	l := new(Ledger)
	l.Took("setpoint", SumOf([]byte("18")), Take)
	l.Sent("setpoint", SumOf([]byte("21")), 0)
	pages := l.Changes()
	if got := fmt.Sprintf("%x", pages); got != "map[27:01c55e322ab85902af86add3fd7746b4]" {
		t.Errorf("got %s", got)
	}
	for _, damaged := range []string{"", "02", "01aabb", "01aabbccddeeff01000000", "01aabbccddeeff05"} {
		text, _ := hex.DecodeString(damaged)
		if l.Load(0, text) == nil {
			t.Errorf("%q is taken", damaged)
		}
	}
}

func TestAFullPageFitsOneMessage(t *testing.T) {
	l := new(Ledger)
	topic := ""
	for i := 0; len(l.pages[0].entries) < maxEntries || l.Doubts(topic); i++ {
		if p, _ := l.pageOf(fmt.Sprint(i)); p != &l.pages[0] {
			continue
		}
		topic = fmt.Sprint(i)
		for sum := range Sum(2 * maxSums) {
			l.Sent(topic, sum+1, 0)
		}
	}
	if got := reopen(t, l).Judge(topic, 1, &Value{Sum: 2, Outgoing: true}); got != Take {
		t.Errorf("a topic beyond the limit has the verdict %d", got)
	}
}

func TestOnlyFrequentReturnsAreACircle(t *testing.T) {
	for _, test := range []struct {
		every    time.Duration
		returned string
		want     string
	}{{100 * time.Millisecond, "x", "other"}, {time.Second, "x", ""}, {time.Millisecond, "y", ""}} {
		var c Circle
		got := ""
		for i := range 2 * minReturns {
			c.Sent("t", SumOf([]byte("x")), "other")
			got += c.Received(time.Unix(1e9, 0).Add(time.Duration(i)*test.every), "t", SumOf([]byte(test.returned)))
		}
		if got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
