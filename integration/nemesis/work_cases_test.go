package nemesis_test

import (
	"slices"
	"testing"
	"time"
)

func TestTheCheckerOfGroupsWantsACauseForEachRepeat(t *testing.T) {
	did := func(text, member string, second time.Duration) job {
		return job{delivery: sampleDeliveries(text)[0], Member: member, Machine: member, At: second * time.Second}
	}
	last := func(j job) job {
		j.Last = true
		return j
	}
	at := func(second time.Duration, a action, peers ...string) timedStep {
		return timedStep{step{action: a, peers: peers, reader: "a"}, second * time.Second, (second + 4) * time.Second}
	}
	crash, dies := []timedStep{at(100, killReader)}, []timedStep{at(100, kill, "a")}
	cut := []timedStep{at(100, partition, "a"), at(130, heal)}
	blackout := []timedStep{at(100, kill, peerNames...)}
	for name, test := range map[string]struct {
		round []timedStep
		jobs  []job // of b1
		want  rule
	}{
		"once":                     {nil, []job{did("b1", "a", 99)}, ""},
		"skipped":                  {crash, nil, lostSilently},
		"without a fault":          {nil, []job{did("b1", "a", 99), did("b1", "b", 101)}, redone},
		"unconfirmed at a crash":   {crash, []job{last(did("b1", "a", 99)), did("b1", "b", 101)}, ""},
		"confirmed before a crash": {crash, []job{did("b1", "a", 99), did("b1", "b", 101)}, redone},
		"just before a kill":       {dies, []job{did("b1", "a", 99), did("b1", "b", 110)}, ""},
		"twice for one kill":       {dies, []job{did("b1", "a", 99), did("b1", "a", 110), did("b1", "a", 111)}, redone},
		"long before a kill":       {dies, []job{did("b1", "a", 90), did("b1", "b", 110)}, redone},
		"at another machine":       {dies, []job{did("b1", "c", 99), did("b1", "b", 110)}, redone},
		"just before a heal":       {cut, []job{did("b1", "a", 129), did("b1", "b", 132)}, ""},
		"long before a heal":       {cut, []job{did("b1", "a", 115), did("b1", "b", 132)}, redone},
		"within a blackout's span": {blackout, []job{did("b1", "a", 45), did("b1", "b", 110)}, ""},
		"long before a blackout":   {blackout, []job{did("b1", "a", 30), did("b1", "b", 110)}, redone},
	} {
		h := workHistory{Writes: sampleWrites(), Causes: causesOf(test.round, 140*time.Second)}
		h.Groups = []groupWork{{Name: "g", Writers: peerNames, Jobs: append(test.jobs, did("a1", "a", 1), did("a2", "a", 2), did("a3", "a", 3))}}
		var want []anomaly
		if test.want != "" {
			want = []anomaly{{test.want, "g", "b1"}}
		}
		if got := checkWork(h); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
