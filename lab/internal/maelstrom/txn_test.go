package maelstrom

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/fleet"
)

// table is the registers of a node, by the JSON of their keys.
type table map[string]json.RawMessage

func isWrite(s [3]json.RawMessage) bool { return string(s[0]) == `"w"` }

// step runs one step of a transaction, and fills in its value if it is a read.
func (db table) step(q *asked, i int) {
	s := &q.Body.Txn[i]
	if isWrite(*s) {
		db[string(s[1])] = s[2]
	} else {
		s[2] = db[string(s[1])]
	}
}

func (db table) run(q *asked) {
	for i := range q.Body.Txn {
		db.step(q, i)
	}
}

func (q *asked) answerTxn() { q.answer("txn", mustMarshal(q.Body.Txn)) }

func (db table) handle(q *asked) {
	db.run(q)
	q.answerTxn()
}

// interleave runs transactions without isolation: each makes its first step, then each its second, and so on.
func (db table) interleave(requests []*asked) {
	for i := range burstReads + 3 {
		for _, q := range requests {
			if i < len(q.Body.Txn) {
				db.step(q, i)
			}
		}
	}
	oneByOne((*asked).answerTxn)(requests)
}

// showEarly lets each transaction read the last writes of those that run beside it, but only from the keys that match.
func (db table) showEarly(matches func(reader *asked, key string) bool) program {
	return func(requests []*asked) {
		for _, q := range requests {
			view := table{}
			for _, other := range requests {
				for _, s := range other.Body.Txn {
					if other != q && isWrite(s) && matches(q, string(s[1])) {
						view[string(s[1])] = s[2]
					}
				}
			}
			for _, s := range q.Body.Txn {
				if view[string(s[1])] == nil {
					view[string(s[1])] = db[string(s[1])]
				}
			}
			view.run(q)
		}
		for _, q := range requests {
			for i, s := range q.Body.Txn {
				if isWrite(s) {
					db.step(q, i)
				}
			}
			q.answerTxn()
		}
	}
}

func (q *asked) writes(key string) bool {
	return slices.ContainsFunc(q.Body.Txn, func(s [3]json.RawMessage) bool { return isWrite(s) && string(s[1]) == key })
}

// abortSome answers one transaction in ten with an error, although it has taken effect.
func (db table) abortSome(code int) program {
	aborts := every(10)
	return oneByOne(func(q *asked) {
		db.run(q)
		if aborts() && q.stage.loading() {
			q.refuse(code)
			return
		}
		q.answerTxn()
	})
}

func eachOnItsOwn() program {
	own := map[int]table{1: {}, 2: {}}
	return oneByOne(func(q *asked) { own[q.node].handle(q) })
}

func TestSerialTransactionsPass(t *testing.T) {
	db := table{}
	s := newStage(t, TxnRWRegister).load(1000, oneByOne(db.handle))
	operations := s.Report().Operations
	s.conclude(oneByOne(db.handle)).wantPass("isolation")
	if r := s.Report(); r.Operations != operations || r.Succeeded != operations || len(db) < 50 {
		t.Errorf("the final reads must not count among the %d operations: %+v", operations, r)
	}
}

func TestStaleReadsAndLostUpdatesPassAndDivergenceIsNoted(t *testing.T) {
	own := map[int]table{1: {}, 2: {}}
	p := oneByOne(func(q *asked) { own[q.node].handle(q) })
	s := newStage(t, TxnRWRegister).load(1000, p)
	for from, to := range map[int]int{1: 2, 2: 1} {
		for key, value := range own[from] {
			if own[to][key] == nil {
				own[to][key] = value
			}
		}
	}
	s.conclude(p).wantPass("diverged", "isolation")
}

func TestATransactionWithAnUnknownResultMayBeRead(t *testing.T) {
	newStage(t, TxnRWRegister).play(table{}.abortSome(13)).wantPass("txn-error", "isolation")
}

func TestAWriteNeedNotCrossACutThatRemains(t *testing.T) {
	s := newStage(t, TxnRWRegister)
	s.Do(fleet.Of(fleet.Isolate, 2))
	s.play(eachOnItsOwn()).wantPass("isolation")
}

func TestANodeThatNeverReplicatesFailsARunOfAnyLength(t *testing.T) {
	for operations := 5; operations < 300; operations += 29 {
		p := eachOnItsOwn()
		if r := newStage(t, TxnRWRegister).load(operations, p).conclude(p).Report(); r.Wrong < 1+operations/loneWriteEvery {
			t.Errorf("%d operations show only %d cases", operations, r.Wrong)
		}
	}
}

func TestWritesThatACutHasDroppedAreUnreplicated(t *testing.T) {
	own := map[int]table{1: {}, 2: {}}
	p := oneByOne(func(q *asked) {
		if cut := q.Body.MsgID > 50 && q.Body.MsgID < 70; !cut {
			for i, s := range q.Body.Txn {
				if isWrite(s) {
					own[3-q.node].step(q, i)
				}
			}
		}
		own[q.node].handle(q)
	})
	s := newStage(t, TxnRWRegister)
	s.report.Messages = 1
	for _, n := range s.nodes {
		n.cutOff = true
	}
	s.play(p).wantAnomaly(wanted{"unreplicated", 2, true, "a partition dropped messages"})
}

func TestEachAnomalyOfTransactionsHasItsNameAndItsSmallestExample(t *testing.T) {
	for _, c := range []struct {
		wanted
		operations  int
		uncommitted bool // The model read-uncommitted allows it.
		program     func(db table) program
	}{
		{wanted{"G0", 2, false, "read and overwrote"}, 4000, false, func(db table) program { return db.showEarly((*asked).writes) }},
		{wanted{"G1a", 2, false, "a transaction that failed"}, 500, true, func(db table) program { return db.abortSome(30) }},
		{wanted{"G1b", 2, false, "its writer overwrote"}, 1000, true, func(db table) program { return db.interleave }},
		{wanted{"G1c", 2, false, "none of these transactions can be the first"}, 2000, true, func(db table) program {
			return db.showEarly(func(q *asked, key string) bool { return !q.writes(key) })
		}},
		{wanted{"unreplicated", 2, true, "no node has sent any message"}, 500, false, func(table) program { return eachOnItsOwn() }},
		{wanted{"lost-write", 2, true, "store each write"}, 500, false, func(table) program {
			return oneByOne(func(q *asked) { table{}.handle(q) })
		}},
		{wanted{"invented", 1, true, "must read as null, not 0"}, 500, false, func(db table) program {
			return oneByOne(func(q *asked) {
				db.run(q)
				for i, s := range q.Body.Txn {
					if s[2] == nil {
						q.Body.Txn[i][2] = []byte("0")
					}
				}
				q.answerTxn()
			})
		}},
		{wanted{"future-read", 1, true, "writes only later"}, 500, false, func(db table) program {
			return oneByOne(func(q *asked) {
				db.run(q)
				db.handle(q)
			})
		}},
		{wanted{"altered-txn", 1, true, "return all steps"}, 500, false, func(db table) program {
			return oneByOne(func(q *asked) {
				db.run(q)
				q.Body.Txn = slices.DeleteFunc(q.Body.Txn, isWrite)
				q.answerTxn()
			})
		}},
	} {
		t.Run(c.anomaly, func(t *testing.T) {
			for _, model := range []Consistency{ReadCommitted, ReadUncommitted} {
				s := newStage(t, TxnRWRegister)
				s.SetConsistency(model)
				p := c.program(table{})
				s.load(c.operations, p).conclude(p)
				if model == ReadCommitted || !c.uncommitted {
					s.wantAnomaly(c.wanted)
				} else if slices.ContainsFunc(s.Report().Examples, func(e fleet.NodeExample) bool { return e.Anomaly != anomalyG0 }) {
					t.Errorf("%s fails it: %+v", model, s.Report().Examples)
				}
			}
		})
	}
}

// girth is the length of the shortest cycle by Floyd and Warshall, or 0.
func girth(g graph) int {
	none := len(g) + 1
	distance := make([][]int, len(g))
	for from := range g {
		distance[from] = slices.Repeat([]int{none}, len(g))
		for _, to := range g[from] {
			distance[from][to] = 1
		}
	}
	shortest := none
	for via := range g {
		for from := range g {
			for to := range g {
				distance[from][to] = min(distance[from][to], distance[from][via]+distance[via][to])
			}
			shortest = min(shortest, distance[from][from])
		}
	}
	return shortest % none
}

func TestTheCycleThatIsFoundIsAShortestOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		g := make(graph, 2+rng.IntN(12))
		for range len(g) + rng.IntN(4) {
			if from, to := rng.IntN(len(g)), rng.IntN(len(g)); from != to {
				g[from] = append(g[from], to)
			}
		}
		cycle := g.shortestCycle()
		if len(cycle) != girth(g) {
			t.Fatalf("%v has a cycle of %d, and got %v", g, girth(g), cycle)
		}
		for i, from := range cycle {
			if !slices.Contains(g[from], cycle[(i+1)%len(cycle)]) {
				t.Fatalf("%v is no cycle of %v", cycle, g)
			}
		}
	}
}

func TestKeysFollowMaelstromsDistribution(t *testing.T) {
	k := newKeyspace(rand.New(rand.NewPCG(1, 2)))
	var slots [liveKeys]int
	last := map[int]int{}
	for range 10_230 {
		slots[k.slot()]++
		key, value := k.nextWrite()
		if value != last[key]+1 || value > writesPerKey {
			t.Fatalf("key %d gets %d after %d", key, value, last[key])
		}
		last[key] = value
	}
	if slots[0] == 0 || slots[0] > 30 || slots[8] < 2400 || slots[9] < 4900 || slots[9] > 5350 {
		t.Errorf("each slot must be twice as likely as the one before: %v", slots)
	}
}

// inBursts plays a run at so low a rate that only the transactions of a burst overlap.
func inBursts(t *testing.T, size int, p program) *stage {
	s := newStage(t, TxnRWRegister)
	s.SetBurst(size)
	s.StartClients(5*time.Millisecond, 15*time.Second, 1)
	s.work(p)
	return s.conclude(p)
}

func TestBurstsTestIsolationAndKeepTheRate(t *testing.T) {
	serial := inBursts(t, 16, oneByOne(table{}.handle))
	serial.wantPass()
	if r := serial.Report(); r.Operations < r.Planned*9/10 || r.Operations > r.Planned*11/10 {
		t.Errorf("%d operations, and %d were planned", r.Operations, r.Planned)
	}
	inBursts(t, 0, oneByOne(table{}.handle)).wantPass("isolation")
	if r := inBursts(t, 16, table{}.interleave).Report(); r.Wrong == 0 || r.Examples[0].Anomaly != anomalyG1b {
		t.Errorf("want G1b, got %+v", r.Examples)
	}
}

func TestATransactionThatMissesItsOwnWritePassesWithANote(t *testing.T) {
	db := table{}
	s := newStage(t, TxnRWRegister).play(oneByOne(func(q *asked) {
		for _, writes := range []bool{false, true} {
			for i, step := range q.Body.Txn {
				if isWrite(step) == writes {
					db.step(q, i)
				}
			}
		}
		q.answerTxn()
	}))
	s.wantPass("isolation", "own-write")
	if text := s.Report().Problems[1].Text; !regexp.MustCompile(`"write key \d+ = \d+, read key \d+ → \w+"`).MatchString(text) {
		t.Errorf("the note lacks a short example: %s", text)
	}
	if text := s.Report().Problems[1].Text; !strings.Contains(text, "in all). A read should look in its transaction's own writes first. If ") {
		t.Errorf("the advice does not begin with the transaction's own writes: %s", text)
	}
}

func TestReadsThatAreAllNullAreNotBlamedOnAPartition(t *testing.T) {
	s := newStage(t, TxnRWRegister)
	s.report.Messages = 1
	s.nodes[0].cutOff = true
	s.play(oneByOne((*asked).answerTxn))
	s.wantAnomaly(wanted{anomaly: anomalyLostWrite, operations: 2, beyond: true, text: "every read of the run returned null"})
	if examples := s.Report().Examples; len(examples) != 1 {
		t.Errorf("want only one anomaly, got %+v", examples)
	}
}
