package maelstrom_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
)

// correctNodes returns a program that passes a workload.
func correctNodes(w maelstrom.Workload) clustertest.Program {
	switch w {
	case maelstrom.Kafka:
		return clustertest.OneByOne(clustertest.NewBroker().Handle)
	case maelstrom.TxnRWRegister:
		return clustertest.OneByOne(clustertest.Table{}.Handle)
	case maelstrom.GSet:
		return clustertest.SetNodes(func(_ *clustertest.Asked, all []int) []int { return all })
	}
	return clustertest.CounterNodes(func(q *clustertest.Asked, totals *[3]int) {
		totals[1] += q.Body.Delta
		totals[2] += q.Body.Delta
		q.Acknowledge()
	})
}

func TestMalformedAnswersToAHistoryGetTheirRemedy(t *testing.T) {
	for _, c := range []struct {
		workload                maelstrom.Workload
		request, fields, remedy string
	}{
		{maelstrom.Kafka, protocol.TypeSend, ``, "it lacks the field offset"},
		{maelstrom.Kafka, protocol.TypeSend, `,"offset":"1"`, "as a whole number into the field offset"},
		{maelstrom.Kafka, protocol.TypeSend, `,"offset":null`, "as a whole number into the field offset"},
		{maelstrom.Kafka, protocol.TypeSend, `,"offset":1e999`, "as a whole number into the field offset"},
		{maelstrom.Kafka, protocol.TypeSend, `,"offset":1,"key":"9"`, `leave out the field "key"`},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":null`, "make msgs an object, even if it is empty"},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":[]`, "make msgs an object"},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":{"9":[1,2]}`, "a list of pairs"},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":{"9":[[1]]}`, "a list of pairs"},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":{"9":[null]}`, "a list of pairs"},
		{maelstrom.Kafka, protocol.TypePoll, `,"msgs":{"9":[[0.5,1]]}`, "with whole offsets"},
		{maelstrom.Kafka, protocol.TypeCommit, `,"offsets":{}`, `leave out the field "offsets"`},
		{maelstrom.Kafka, protocol.TypeListCommits, `,"offsets":{"9":null}`, "leave out a key without a commit"},
		{maelstrom.TxnRWRegister, protocol.TypeTxn, `,"txn":{}`, "a list of steps"},
		{maelstrom.TxnRWRegister, protocol.TypeTxn, `,"txn":[["r",1]]`, "three entries each"},
		{maelstrom.TxnRWRegister, protocol.TypeTxn, `,"txn":[["read",1,2]]`, "a list of steps"},
		{maelstrom.GSet, protocol.TypeRead, `,"value":3`, "put the elements into a list"},
		{maelstrom.PNCounter, protocol.TypeRead, `,"value":1.5`, "as a whole number"},
	} {
		correct := correctNodes(c.workload)
		p := clustertest.OneByOne(func(q *clustertest.Asked) {
			if q.Body.Type == c.request {
				q.Reply(fmt.Sprintf(`"type":"%s_ok"%s`, c.request, c.fields))
				return
			}
			correct([]*clustertest.Asked{q})
		})
		clustertest.NewStage(t, c.workload).Load(300, p).Finish(p).WantViolation(c.remedy)
	}
}

func TestANodeThatAnswersNoFinalReadCannotBeJudged(t *testing.T) {
	for _, w := range []maelstrom.Workload{maelstrom.TxnRWRegister, maelstrom.GSet, maelstrom.PNCounter} {
		clustertest.NewStage(t, w).Load(100, correctNodes(w)).Finish(func([]*clustertest.Asked) {}).WantViolation("cannot be judged, since 3 final reads have failed")
	}
}

func TestARunEndsAlthoughANodeIsDownOrPaused(t *testing.T) {
	for _, w := range []maelstrom.Workload{maelstrom.Kafka, maelstrom.TxnRWRegister, maelstrom.GSet, maelstrom.PNCounter} {
		for _, kind := range []fleet.FaultKind{fleet.Kill, fleet.Pause} {
			s := clustertest.NewStage(t, w)
			correct := correctNodes(w)
			due := clustertest.Every(400)
			var notes []string
			if w == maelstrom.TxnRWRegister {
				notes = []string{"isolation"}
			}
			s.Play(func(requests []*clustertest.Asked) {
				if s.History.Nodes[1].Running() && due() {
					s.Do(fleet.Of(kind, 2))
				}
				correct(slices.DeleteFunc(requests, func(q *clustertest.Asked) bool { return !s.History.Nodes[q.Node-1].Running() }))
			}).WantPass(notes...)
		}
	}
}

// BenchmarkHistoryOf20000Operations measures all that the lab's core does for a run: its clients, the parsing of answers, and the
// judge. It includes the nodes, which run in the same process. The target is 10 s and 500 MiB.
func BenchmarkHistoryOf20000Operations(b *testing.B) {
	for _, c := range []struct {
		name     string
		workload maelstrom.Workload
		program  func() clustertest.Program
		passes   bool
	}{
		{"kafka", maelstrom.Kafka, func() clustertest.Program { return correctNodes(maelstrom.Kafka) }, true},
		{"kafka whose polls repeat the log", maelstrom.Kafka, func() clustertest.Program {
			log := clustertest.NewBroker()
			log.Poll = func(_ *clustertest.Asked, key string, _ []clustertest.LogEntry) []clustertest.LogEntry {
				return log.Logs[key]
			}
			return clustertest.OneByOne(log.Handle)
		}, false},
		{"txn", maelstrom.TxnRWRegister, func() clustertest.Program { return correctNodes(maelstrom.TxnRWRegister) }, true},
		{"txn with cycles", maelstrom.TxnRWRegister, func() clustertest.Program {
			return clustertest.Table{}.ShowEarly(func(*clustertest.Asked, string) bool { return true })
		}, false},
		{"g-set", maelstrom.GSet, func() clustertest.Program { return correctNodes(maelstrom.GSet) }, true},
		{"pn-counter", maelstrom.PNCounter, func() clustertest.Program { return correctNodes(maelstrom.PNCounter) }, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				p := c.program()
				r := clustertest.NewStage(b, c.workload).Load(20_500, p).Finish(p).Report()
				if r.Operations < 20_000 || c.passes != (r.Wrong == 0) {
					b.Fatalf("%+v", r)
				}
			}
			var memory runtime.MemStats
			runtime.ReadMemStats(&memory)
			b.ReportMetric(float64(memory.Sys)/(1<<20), "peak-MiB")
		})
	}
}
