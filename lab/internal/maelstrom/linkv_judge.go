package maelstrom

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/linear"
	"hearsay/lab/quantity"
)

// This file checks the lin-kv workload. The linearizability search can take long, so it runs outside the Cluster: the
// caller gets the input from Histories, and passes the results to TakeResults.

// KindUndecided is the kind of problem for a history whose linearizability check did not finish. It fails a scenario's
// expectation "wrong", which limits the number of incorrect responses.
const KindUndecided = "undecided"

// judge checks that the store has accepted a write since the last fault, if the scenario requires that. A node that has
// stopped answering only gets a warning, because Maelstrom allows a node to be unavailable.
func (k *linKVStore) judge() {
	k.judgeProgress()
	k.c.noteMisses()
	for _, n := range k.c.nodes {
		if n.running() && n.silence.first != nil && k.c.Now().Sub(n.silence.answered.Ended) > 2*answerWithin {
			k.c.complain(n, stoppedAnswering(k.c.Now().Sub(n.silence.first.Began)))
		}
	}
}

// Histories returns the history of each key of lin-kv, and nothing for another workload. Call it after Conclude.
func (c *Cluster) Histories() (histories [][]linear.Op) {
	k, ok := c.driver.(*linKVStore)
	if !ok {
		return nil
	}
	began := c.atFirstOperation.now
	for _, r := range k.keys {
		r.checked = slices.DeleteFunc(slices.Clone(r.ops), func(op *registerOp) bool { return !op.counts() })
		var history []linear.Op
		for _, op := range r.checked {
			history = append(history, linear.Op{
				Kind: op.kind, From: op.from, To: op.to,
				Call: op.invoked.Sub(began), Return: later(op.invoked, op.completed).Sub(began), Unknown: op.outcome == outcomeUnknown,
			})
		}
		histories = append(histories, history)
	}
	return histories
}

// TakeResults records the check results for the histories from Histories. Each key that is not linearizable counts as one
// wrong response.
func (c *Cluster) TakeResults(results []linear.Result) {
	k, ok := c.driver.(*linKVStore)
	if !ok {
		return
	}
	var undecided []*register
	var examples []rankedExample
	for i, result := range results {
		switch result.Verdict {
		case linear.Undecided:
			undecided = append(undecided, k.keys[i])
		case linear.NotLinearizable:
			v := k.violationOf(k.keys[i], result)
			examples = append(examples, rankedExample{k.example(v, result), c.chronicle.roundsUntil(v.culprit.completed)})
		}
	}
	if wrong := len(examples); wrong > 0 {
		smallest := slices.MinFunc(examples, rankedExample.compare).NodeExample
		smallest.Text += fmt.Sprintf(" (not linearizable: %d of %s)", wrong, quantity.Count(len(results)-len(undecided), "checked key"))
		c.anomaly(smallest)
		c.report.Wrong += wrong - 1
	}
	if len(undecided) > 0 {
		first := undecided[0].ops[0]
		p := undecidedKeys(first.invoked, undecided[0].key, len(undecided))
		if len(examples) == linear.MaxWrong {
			p.ofRun = true
			p.text = fmt.Sprintf("the check stopped after %d wrong keys, and skipped %s", linear.MaxWrong, quantity.Count(len(undecided), "other key"))
		}
		c.complain(c.nodes[first.node-1], p)
	}
}

// rankedExample is the example of one key.
type rankedExample struct {
	fleet.NodeExample
	rounds int // How many rounds of the nemesis had begun when the violation showed.
}

// compare ranks examples, and lower is better. The earliest round comes first, because one bug can spoil all later rounds, whose
// advice would not fit it. Then come examples that Maelstrom would also reject, and then shorter ones.
func (a rankedExample) compare(b rankedExample) int {
	return cmp.Or(cmp.Compare(a.rounds, b.rounds), cmp.Compare(a.cost(), b.cost()))
}

func (a rankedExample) cost() int {
	if a.BeyondMaelstrom {
		return maxPerKey + len(a.Operations)
	}
	return len(a.Operations)
}

func undecidedKeys(at time.Time, firstKey, keys int) problem {
	return problem{kind: KindUndecided, note: true, at: at, text: fmt.Sprintf("may or may not be linearizable: the search for an order ran out of time or memory "+
		"for %s, first for key %d; run it again on an idle machine, or with fewer nodes or a lower rate", quantity.Count(keys, "key"), firstKey)}
}
