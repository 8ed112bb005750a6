package counter_test

import (
	"strings"
	"testing"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
)

func TestACounterMayCountAnyOfItsFailedAdds(t *testing.T) {
	fails, counts := clustertest.Every(7), clustertest.Every(2)
	clustertest.NewStage(t, maelstrom.PNCounter).Play(clustertest.CounterNodes(func(q *clustertest.Asked, totals *[3]int) {
		failed := fails()
		if !failed || counts() {
			totals[1] += q.Body.Delta
			totals[2] += q.Body.Delta
		}
		if failed {
			q.Refuse(13)
			return
		}
		q.Acknowledge()
	})).WantPass("add-error")
}

func TestAWrongSumHasItsCause(t *testing.T) {
	clustertest.NewStage(t, maelstrom.PNCounter).Play(clustertest.CounterNodes(func(q *clustertest.Asked, totals *[3]int) {
		totals[q.Node] += q.Body.Delta
		q.Acknowledge()
	})).WantAnomaly(clustertest.Wanted{Anomaly: "wrong-sum", Operations: 2, Text: "the nodes disagree: no node has sent any message"})
	clustertest.NewStage(t, maelstrom.PNCounter).Play(clustertest.CounterNodes(func(q *clustertest.Asked, totals *[3]int) {
		totals[1] = max(totals[1], totals[1]+q.Body.Delta)
		totals[2] = totals[1]
		q.Acknowledge()
	})).WantAnomaly(clustertest.Wanted{Anomaly: "wrong-sum", Operations: 1, Text: "one of its decrements"})
}

func TestACounterThatMergesByMaximumIsToldOfNegativeDeltas(t *testing.T) {
	for _, cut := range []bool{false, true} {
		var own, highest [3]int
		s := clustertest.NewStage(t, maelstrom.PNCounter)
		s.History.Report.Messages = 1
		for _, n := range s.History.Nodes {
			n.CutOff = cut
		}
		s.Play(clustertest.CounterNodes(func(q *clustertest.Asked, totals *[3]int) {
			own[q.Node] += q.Body.Delta
			highest[q.Node] = max(highest[q.Node], own[q.Node])
			totals[1] = own[1] + highest[2]
			totals[2] = own[2] + highest[1]
			q.Acknowledge()
		}))
		if e := s.WantAnomaly(clustertest.Wanted{Anomaly: "wrong-sum", Operations: 2, Text: "the nodes disagree: a negative delta"}); strings.Contains(e.Text, "cut") {
			t.Error(e.Text)
		}
	}
}
