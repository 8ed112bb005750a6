package nemesis_test

import (
	"slices"
	"testing"
	"time"
)

func TestCheckerJudgesAReplay(t *testing.T) {
	const begun = time.Hour
	writes := sampleWrites()
	for i := range writes[:4] {
		writes[i].Acknowledged = writes[i].Begun
	}
	whole := replay{Ended: true}
	doubting := func(cause string) replay { return replay{Ended: true, Incomplete: cause} }
	recently := []time.Duration{begun - time.Minute}
	for _, c := range []struct {
		name     string
		replay   replay
		vanished []time.Duration
		got      string
		rule     rule // none if the replay is right
		subject  string
	}{
		{"all that is acknowledged", whole, nil, "a1 a2 a3 b1", "", ""},
		{"a later acknowledgement is not due", replay{reading: reading{Until: 3 * time.Second}, Ended: true}, nil, "a1 a2 b1", "", ""},
		{"a message is missing", whole, nil, "a2 a3 b1", notKept, "a1"},
		{"a count does not excuse that", whole, nil, "missed a2 a3 b1", notKept, "a1"},
		{"a repeat", whole, nil, "a1 a2 a2 a3 b1", repeated, "a2"},
		{"one run out of order", whole, nil, "a2 a1 a3 b1", reordered, "a1"},
		{"no end", replay{}, nil, "a1 a2 a3 b1", unended, ""},
		{"a doubt without a cause", doubting(unreached), nil, "a1 a2 a3 b1", incomplete, unreached},
		{"a neighbor has vanished", doubting(unreached), recently, "a1 a2 a3 b1", "", ""},
		{"a viewer has vanished", doubting(viewerGone), recently, "a1 a2 a3 b1", "", ""},
		{"no viewer has", doubting(viewerGone), nil, "a1 a2 a3 b1", incomplete, viewerGone},
		{"too long ago", doubting(unreached), []time.Duration{begun - unreachedFor}, "a1 a2 a3 b1", incomplete, unreached},
		{"which explains no other doubt", doubting("alone"), recently, "a1 a2 a3 b1", incomplete, "alone"},
		{"and no loss", doubting(unreached), recently, "a1 a2 b1", notKept, "a3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.replay.Begun = begun
			c.replay.Reader = "r"
			c.replay.Writers = []string{"a", "b"}
			c.replay.Got = sampleDeliveries(c.got)
			var want []anomaly
			if c.rule != "" {
				want = []anomaly{{c.rule, "r", c.subject}}
			}
			found := check(history{Writes: writes, Replays: []replay{c.replay}, Vanished: c.vanished})
			if !slices.Equal(found, want) {
				t.Errorf("%s: found %v, want %v", c.got, found, want)
			}
		})
	}
}
