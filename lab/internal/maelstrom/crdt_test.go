package maelstrom

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/lab/fleet"
)

// setNodes is a g-set that both nodes share. The function list says what a node reads of it.
func setNodes(list func(q *asked, all []int) []int) program {
	var all []int
	return oneByOne(func(q *asked) {
		if q.Body.Type == typeRead {
			q.answer("value", mustMarshal(list(q, slices.Clone(all))))
			return
		}
		all = append(all, q.Body.Element)
		q.acknowledge()
	})
}

func without(all []int, element int) []int {
	return slices.DeleteFunc(all, func(e int) bool { return e == element })
}

func TestTheEntriesOfAListAreFoundInAnyNotation(t *testing.T) {
	for text, want := range map[string]string{`[]`: ``, `[ ]`: ``, `null`: ``, `[1, 2.0 ,null]`: `1|2.0|null`, `["a,b",[1,2]]`: `"a,b"|[1,2]`} {
		if got := bytes.Join(slices.Collect(listEntries([]byte(text))), []byte("|")); string(got) != want {
			t.Errorf("%s has %s", text, got)
		}
	}
}

func TestASetMayBeStaleUntilTheEnd(t *testing.T) {
	newStage(t, GSet).play(setNodes(func(q *asked, all []int) []int {
		if q.stage.finishing {
			return all
		}
		return nil
	})).wantPass()
}

func TestEachAnomalyOfASetHasItsNameAndItsSmallestExample(t *testing.T) {
	for want, list := range map[wanted]func(*asked, []int) []int{
		{"lost", 2, false, "lacks 0 in the end"}: func(_ *asked, all []int) []int { return without(all, 0) },
		{"lost", 2, true, "n1 lacks 7 in the end"}: func(q *asked, all []int) []int {
			if q.node == 2 {
				return without(all, 7)
			}
			return all
		},
		{"invented", 1, true, "lists -1"}: func(_ *asked, all []int) []int { return append(all, -1) },
	} {
		p := setNodes(list)
		newStage(t, GSet).load(200, p).conclude(p).wantAnomaly(want)
	}
}

func TestASetMayListAnElementWhoseAddFailedOnlyIfTheErrorIsIndefinite(t *testing.T) {
	for _, code := range []int{13, codeAbort} {
		set := setNodes(func(_ *asked, all []int) []int { return all })
		p := oneByOne(func(q *asked) {
			if q.Body.Type == typeAdd && q.Body.Element == 3 {
				q.refuse(code)
			}
			set([]*asked{q})
		})
		s := newStage(t, GSet).load(200, p).conclude(p)
		if definite(code) {
			s.wantAnomaly(wanted{"G1a", 2, true, "definite error 14"})
		} else {
			s.wantPass("add-error")
		}
	}
}

// counterNodes is a pn-counter. The function add applies a delta to the totals of the nodes, and answers.
func counterNodes(add func(q *asked, totals *[3]int)) program {
	var totals [3]int
	return oneByOne(func(q *asked) {
		if q.Body.Type == typeRead {
			q.answer("value", mustMarshal(totals[q.node]))
			return
		}
		add(q, &totals)
	})
}

func TestACounterMayCountAnyOfItsFailedAdds(t *testing.T) {
	fails, counts := every(7), every(2)
	newStage(t, PNCounter).play(counterNodes(func(q *asked, totals *[3]int) {
		failed := fails()
		if !failed || counts() {
			totals[1] += q.Body.Delta
			totals[2] += q.Body.Delta
		}
		if failed {
			q.refuse(13)
			return
		}
		q.acknowledge()
	})).wantPass("add-error")
}

func TestUnacknowledgedDecrementsAllowExactlyTheirSums(t *testing.T) {
	p := &pnCounter{adds: []counterOp{{&operation{outcome: outcomeOK}, -1}, {&operation{}, -5}, {&operation{}, 3}}}
	for value := -8; value < 5; value++ {
		if want := slices.Contains([]int{-6, -3, -1, 2}, value); p.sums().allows(value) != want {
			t.Errorf("%d: want %v", value, want)
		}
	}
}

func TestAWrongSumHasItsCause(t *testing.T) {
	newStage(t, PNCounter).play(counterNodes(func(q *asked, totals *[3]int) {
		totals[q.node] += q.Body.Delta
		q.acknowledge()
	})).wantAnomaly(wanted{"wrong-sum", 2, false, "the nodes disagree: no node has sent any message"})
	newStage(t, PNCounter).play(counterNodes(func(q *asked, totals *[3]int) {
		totals[1] = max(totals[1], totals[1]+q.Body.Delta)
		totals[2] = totals[1]
		q.acknowledge()
	})).wantAnomaly(wanted{"wrong-sum", 1, false, "one of its decrements"})
}

func TestACounterThatMergesByMaximumIsToldOfNegativeDeltas(t *testing.T) {
	for _, cut := range []bool{false, true} {
		var own, highest [3]int
		s := newStage(t, PNCounter)
		s.report.Messages = 1
		for _, n := range s.nodes {
			n.cutOff = cut
		}
		s.play(counterNodes(func(q *asked, totals *[3]int) {
			own[q.node] += q.Body.Delta
			highest[q.node] = max(highest[q.node], own[q.node])
			totals[1] = own[1] + highest[2]
			totals[2] = own[2] + highest[1]
			q.acknowledge()
		}))
		if e := s.wantAnomaly(wanted{"wrong-sum", 2, false, "the nodes disagree: a negative delta"}); strings.Contains(e.Text, "cut") {
			t.Error(e.Text)
		}
	}
}

// correctNodes returns a program that passes a workload.
func correctNodes(w Workload) program {
	switch w {
	case Kafka:
		return oneByOne(newBroker().handle)
	case TxnRWRegister:
		return oneByOne(table{}.handle)
	case GSet:
		return setNodes(func(_ *asked, all []int) []int { return all })
	}
	return counterNodes(func(q *asked, totals *[3]int) {
		totals[1] += q.Body.Delta
		totals[2] += q.Body.Delta
		q.acknowledge()
	})
}

func TestMalformedAnswersToAHistoryGetTheirRemedy(t *testing.T) {
	for _, c := range []struct {
		workload                Workload
		request, fields, remedy string
	}{
		{Kafka, typeSend, ``, "it lacks the field offset"},
		{Kafka, typeSend, `,"offset":"1"`, "as a whole number into the field offset"},
		{Kafka, typeSend, `,"offset":null`, "as a whole number into the field offset"},
		{Kafka, typeSend, `,"offset":1e999`, "as a whole number into the field offset"},
		{Kafka, typeSend, `,"offset":1,"key":"9"`, `leave out the field "key"`},
		{Kafka, typePoll, `,"msgs":null`, "make msgs an object, even if it is empty"},
		{Kafka, typePoll, `,"msgs":[]`, "make msgs an object"},
		{Kafka, typePoll, `,"msgs":{"9":[1,2]}`, "a list of pairs"},
		{Kafka, typePoll, `,"msgs":{"9":[[1]]}`, "a list of pairs"},
		{Kafka, typePoll, `,"msgs":{"9":[null]}`, "a list of pairs"},
		{Kafka, typePoll, `,"msgs":{"9":[[0.5,1]]}`, "with whole offsets"},
		{Kafka, typeCommit, `,"offsets":{}`, `leave out the field "offsets"`},
		{Kafka, typeListCommits, `,"offsets":{"9":null}`, "leave out a key without a commit"},
		{TxnRWRegister, typeTxn, `,"txn":{}`, "a list of steps"},
		{TxnRWRegister, typeTxn, `,"txn":[["r",1]]`, "three entries each"},
		{TxnRWRegister, typeTxn, `,"txn":[["read",1,2]]`, "a list of steps"},
		{GSet, typeRead, `,"value":3`, "put the elements into a list"},
		{PNCounter, typeRead, `,"value":1.5`, "as a whole number"},
	} {
		correct := correctNodes(c.workload)
		p := oneByOne(func(q *asked) {
			if q.Body.Type == c.request {
				q.reply(fmt.Sprintf(`"type":"%s_ok"%s`, c.request, c.fields))
				return
			}
			correct([]*asked{q})
		})
		newStage(t, c.workload).load(300, p).conclude(p).wantViolation(c.remedy)
	}
}

func TestANodeThatAnswersNoFinalReadCannotBeJudged(t *testing.T) {
	for _, w := range []Workload{TxnRWRegister, GSet, PNCounter} {
		newStage(t, w).load(100, correctNodes(w)).conclude(func([]*asked) {}).wantViolation("cannot be judged, since 3 final reads have failed")
	}
}

func TestARunEndsAlthoughANodeIsDownOrPaused(t *testing.T) {
	for _, w := range []Workload{Kafka, TxnRWRegister, GSet, PNCounter} {
		for _, kind := range []fleet.FaultKind{fleet.Kill, fleet.Pause} {
			s := newStage(t, w)
			correct := correctNodes(w)
			due := every(400)
			var notes []string
			if w == TxnRWRegister {
				notes = []string{"isolation"}
			}
			s.play(func(requests []*asked) {
				if s.nodes[1].running() && due() {
					s.Do(fleet.Of(kind, 2))
				}
				correct(slices.DeleteFunc(requests, func(q *asked) bool { return !s.nodes[q.node-1].running() }))
			}).wantPass(notes...)
		}
	}
}
