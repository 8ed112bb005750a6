package maelstrom

import (
	"strings"
	"testing"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

func operationAt(node, began, ended int) fleet.NodeOperation {
	return fleet.NodeOperation{Node: node, Began: time.Unix(int64(began), 0), Ended: time.Unix(int64(ended), 0)}
}

func TestAnAnomalyIsWrongAtItsCulpritAndKeepsItsFirstExample(t *testing.T) {
	r := runningFor(t, Echo)
	r.anomaly(fleet.NodeExample{Anomaly: "G0", Text: "first", Operations: []fleet.NodeOperation{operationAt(1, 5, 6), operationAt(2, 3, 9)}})
	r.anomaly(fleet.NodeExample{Anomaly: "G0", Text: "second", Operations: []fleet.NodeOperation{operationAt(2, 1, 2)}})
	r.wantText(KindWrong, "n1 shows the anomaly G0: first")
	report := r.Report()
	if report.Wrong != 2 || len(report.Examples) != 1 || report.Problems[0].At.Unix() != 9 {
		t.Fatalf("%+v", report)
	}
	if ops := report.Examples[0].Operations; ops[0].Name != "n1" || !ops[0].Culprit || ops[1].Culprit {
		t.Errorf("the operation that began first and ended last must be the first, and the culprit: %+v", ops)
	}
}

func TestALongExampleKeepsItsCulpritAndSaysWhatItLeavesOut(t *testing.T) {
	for _, culprit := range []int{0, maxExample, maxExample + 4} {
		var ops []fleet.NodeOperation
		for i := range maxExample + 5 {
			ops = append(ops, operationAt(1, i, i))
		}
		ops[culprit].Culprit = true
		e := CompleteExample(fleet.NodeExample{Operations: ops})
		if len(e.Operations) != maxExample || Culprit(e).Began != ops[culprit].Began || !strings.Contains(e.Text, "5 further operations") {
			t.Errorf("culprit %d: %+v", culprit, e)
		}
	}
}

// wantExample checks the report's only example. Its operations are written as "c1@n0 text", with > before the culprit.
func wantExample(t *testing.T, examples []fleet.NodeExample, anomaly, operations string) {
	t.Helper()
	if len(examples) != 1 {
		t.Fatalf("the examples are %+v", examples)
	}
	got := quantity.Join(examples[0].Operations, ", ", func(op fleet.NodeOperation) string {
		return map[bool]string{true: ">"}[op.Culprit] + op.Client + "@" + op.Name + " " + op.Text
	})
	if examples[0].Anomaly != anomaly || got != operations {
		t.Errorf("got %s: %s\nwant %s: %s", examples[0].Anomaly, got, anomaly, operations)
	}
}

func TestADuplicateIDShowsBothAnswers(t *testing.T) {
	r := runningFor(t, UniqueIDs)
	for _, node := range []int{3, 1} {
		r.request(node, "")
		r.pass(time.Second)
		r.answer(node, typeGenerate, `"type":"generate_ok","id":7`)
	}
	examples := r.Report().Examples
	wantExample(t, examples, anomalyDuplicateID, "c3@n2 generate → 7, >c1@n0 generate → 7")
	if first := examples[0].Operations[0]; r.Now().Sub(first.Began) != 2*time.Second || r.Now().Sub(first.Ended) != time.Second {
		t.Errorf("%+v", first)
	}
}

func TestAWrongSumShowsTheLastAddAndAReadThatDiffers(t *testing.T) {
	r := runningFor(t, GCounter)
	r.add(1, 2, addOK)
	r.finalReads(2, 0, 2)
	wantExample(t, r.Report().Examples, "wrong-sum", "c1@n0 last add; all sum to 2, c1@n0 final read → 2, >c2@n1 final read → 0")
}

func TestALossSaysWhetherTheValueArrivedAfterTheFinalRead(t *testing.T) {
	r := running(t)
	r.broadcast(1, acknowledged)
	r.say(1, "n1", gossip)
	r.pass(time.Second)
	r.lists(2, "")
	r.lists(3, "")
	r.pass(3 * time.Second)
	r.say(1, "n2", gossip)
	if inTime, late := r.Loss(1, 2).Late, r.Loss(1, 3).Late; inTime != 0 || late != 3*time.Second {
		t.Errorf("n1 got it %v late, and n2 %v", inTime, late)
	}
	wantExample(t, []fleet.NodeExample{r.Loss(1, 3).Example}, anomalyLost, "c1@n0 broadcast 7000001, >c1@n2 final read lacks 7000001")
}

func TestANodeThatStopsAnsweringFailsAtItsFirstUnansweredRequest(t *testing.T) {
	r := runningFor(t, GCounter)
	r.StopPolling()
	r.request(1, "1")
	r.timeOut() // The node recovers from this one.
	r.add(1, 1, addOK)
	r.Do(fleet.Of(fleet.Kill, 2, 3))
	r.pass(time.Second)
	stopped := r.Now()
	r.request(1, "1")
	r.timeOut()
	r.ReadAll()
	for r.Busy() {
		r.timeOut()
	}
	r.wantProblems("no-answer unreadable")
	r.wantText("unreadable", "deadlock")
	if at := r.Report().Problems[1].At; !at.Equal(stopped) {
		t.Errorf("the failure is %v after the first unanswered request", at.Sub(stopped))
	}
	wantExample(t, r.Report().Examples, anomalyNoAnswer, "c1@n0 answered add, >c1@n0 first unanswered add")
}

func TestTheTimeThatJudgesTakeIsNoStall(t *testing.T) {
	r := runningFor(t, Echo)
	r.Stalled(time.Second)
	r.Conclude()
	r.Stalled(time.Minute)
	if r.Stalls() != time.Second {
		t.Error(r.Stalls())
	}
}
