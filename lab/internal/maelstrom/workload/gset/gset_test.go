package gset_test

import (
	"bytes"
	"slices"
	"testing"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload/gset"
)

func without(all []int, element int) []int {
	return slices.DeleteFunc(all, func(e int) bool { return e == element })
}

func TestTheEntriesOfAListAreFoundInAnyNotation(t *testing.T) {
	for text, want := range map[string]string{`[]`: ``, `[ ]`: ``, `null`: ``, `[1, 2.0 ,null]`: `1|2.0|null`, `["a,b",[1,2]]`: `"a,b"|[1,2]`} {
		if got := bytes.Join(slices.Collect(gset.ListEntries([]byte(text))), []byte("|")); string(got) != want {
			t.Errorf("%s has %s", text, got)
		}
	}
}

func TestASetMayBeStaleUntilTheEnd(t *testing.T) {
	clustertest.NewStage(t, maelstrom.GSet).Play(clustertest.SetNodes(func(q *clustertest.Asked, all []int) []int {
		if q.Stage.Finishing {
			return all
		}
		return nil
	})).WantPass()
}

func TestEachAnomalyOfASetHasItsNameAndItsSmallestExample(t *testing.T) {
	for want, list := range map[clustertest.Wanted]func(*clustertest.Asked, []int) []int{
		{Anomaly: "lost", Operations: 2, Text: "lacks 0 in the end"}: func(_ *clustertest.Asked, all []int) []int { return without(all, 0) },
		{Anomaly: "lost", Operations: 2, Beyond: true, Text: "n1 lacks 7 in the end"}: func(q *clustertest.Asked, all []int) []int {
			if q.Node == 2 {
				return without(all, 7)
			}
			return all
		},
		{Anomaly: "invented", Operations: 1, Beyond: true, Text: "lists -1"}: func(_ *clustertest.Asked, all []int) []int { return append(all, -1) },
	} {
		p := clustertest.SetNodes(list)
		clustertest.NewStage(t, maelstrom.GSet).Load(200, p).Finish(p).WantAnomaly(want)
	}
}

func TestASetMayListAnElementWhoseAddFailedOnlyIfTheErrorIsIndefinite(t *testing.T) {
	for _, code := range []int{13, protocol.CodeAbort} {
		set := clustertest.SetNodes(func(_ *clustertest.Asked, all []int) []int { return all })
		p := clustertest.OneByOne(func(q *clustertest.Asked) {
			if q.Body.Type == protocol.TypeAdd && q.Body.Element == 3 {
				q.Refuse(code)
			}
			set([]*clustertest.Asked{q})
		})
		s := clustertest.NewStage(t, maelstrom.GSet).Load(200, p).Finish(p)
		if protocol.Definite(code) {
			s.WantAnomaly(clustertest.Wanted{Anomaly: "G1a", Operations: 2, Beyond: true, Text: "definite error 14"})
		} else {
			s.WantPass("add-error")
		}
	}
}
