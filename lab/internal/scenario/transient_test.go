package scenario

import (
	"os"
	"strings"
	"testing"
)

const cutInHalves = "partition: [[1, 2], [3, 4]], wait: meshed, "

func TestChatterAsEventsEvictsTheSales(t *testing.T) {
	text, err := os.ReadFile("../../scenarios/chatter.yaml")
	if err != nil {
		t.Fatal(err)
	}
	sc, err := Parse("a.yaml", []byte(strings.ReplaceAll(string(text), "transient: true, ", "")))
	if err != nil {
		t.Fatal(err)
	}
	if f := simulated(t, sc, 1).Verdict.Figures; f.Expired != 3*2 {
		t.Errorf("%d deliveries expired, want three sales at two peers", f.Expired)
	}
}

func TestTransientMessagesThatMissAPeerAreNoLoss(t *testing.T) {
	res := sketch{
		steps: "read: all, send: {from: 1, count: 2}, wait: delivered, " + cutInHalves +
			"send: {from: 1, transient: true, count: 5}, sleep: 40s, heal: all, wait: {meshed: true, delivered: true}",
		expect: "lost: 0, expired: 0, unexpected: 0, silent: 0, unread: 0, reliability: {at-least: 100%}, transient-missed: 0",
	}.run(t, 1, nil)
	wantFails(t, res, transientMissedKind, "10 (of 15)")
	v := &res.Verdict
	for _, e := range v.Expectations {
		if !e.OK && e.Name != transientMissedKind {
			t.Errorf("%s: want %s, got %s", e.Name, e.Want, e.Got)
		}
	}
	if v.Figures.Published != 2 || v.Figures.Delivered != 6 {
		t.Errorf("the figures of events have %d messages and %d deliveries, want 2 and 6", v.Figures.Published, v.Figures.Delivered)
	}
	if said := strings.Join(v.Kinds(), " "); !strings.HasPrefix(said, "5 transient messages: 5 deliveries made, 10 missed.") {
		t.Errorf("the verdict says %q", said)
	}
}

func TestAnEventThatOutlivesItsTimeIsNoLoss(t *testing.T) {
	for _, end := range []string{"sleep: 1s", "heal: all, wait: {meshed: true, delivered: true}, sleep: 2s"} {
		for _, keep := range []string{"true", "false"} {
			res := sketch{
				steps:  "read: all, " + cutInHalves + "send: {from: 1, topic: t, ttl: 1s, text: open, keep: " + keep + "}, sleep: 3s, " + end,
				expect: "lost: 0, expired: 0, unexpected: 0, duplicated: 0, silent: 0, reliability: {at-least: 100%}",
			}.run(t, 1, nil)
			wantHolds(t, res)
			if res.Verdict.Outlived != 2 {
				t.Errorf("keep %s, %s: the time to live ended before %d deliveries, want 2", keep, end, res.Verdict.Outlived)
			}
		}
	}
}

func TestATransientValueSetsItsTopic(t *testing.T) {
	wantHolds(t, sketch{
		head:   "data: true",
		steps:  "read: all, send: {from: 1, topic: t, keep: true, transient: true, text: warm}, wait: delivered, sleep: 1s",
		expect: "values: {t: warm}, transient-missed: 0",
	}.run(t, 1, nil))
}

func TestBadTimesToLiveAreRefused(t *testing.T) {
	for send, want := range map[string]string{
		"{ttl: 1s}":                                 "needs a topic",
		"{topic: t, ttl: 0s}":                       "ttl",
		"{topic: t, ttl: 500us}":                    "1ms",
		`{topic: t, ttl: 1s, keep: true, text: ""}`: "a deletion has no time to live",
	} {
		if _, err := (sketch{steps: "send: " + send, expect: "lost: 0"}).parse(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", send, err, want)
		}
	}
}
