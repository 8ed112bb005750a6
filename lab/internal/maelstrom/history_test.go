package maelstrom

import (
	"runtime"
	"testing"
)

// BenchmarkHistoryOf20000Operations measures all that the lab's core does for a run: its clients, the parsing of answers, and the
// judge. It includes the nodes, which run in the same process. The target is 10 s and 500 MiB.
func BenchmarkHistoryOf20000Operations(b *testing.B) {
	for _, c := range []struct {
		name     string
		workload Workload
		program  func() program
		passes   bool
	}{
		{"kafka", Kafka, func() program { return correctNodes(Kafka) }, true},
		{"kafka whose polls repeat the log", Kafka, func() program {
			log := newBroker()
			log.poll = func(_ *asked, key string, _ []logEntry) []logEntry { return log.logs[key] }
			return oneByOne(log.handle)
		}, false},
		{"txn", TxnRWRegister, func() program { return correctNodes(TxnRWRegister) }, true},
		{"txn with cycles", TxnRWRegister, func() program {
			return table{}.showEarly(func(*asked, string) bool { return true })
		}, false},
		{"g-set", GSet, func() program { return correctNodes(GSet) }, true},
		{"pn-counter", PNCounter, func() program { return correctNodes(PNCounter) }, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				p := c.program()
				r := newStage(b, c.workload).load(20_500, p).conclude(p).Report()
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
