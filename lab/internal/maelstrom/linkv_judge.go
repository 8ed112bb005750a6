package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/linear"
	"hearsay/lab/quantity"
)

// This file checks the lin-kv workload. The linearizability search can take long, so it runs outside the Cluster: the
// caller gets the input from Histories, and passes the results to TakeResults.

// The anomalies of lin-kv. All are violations of linearizability, and the first four are its common forms.
const (
	anomalyStaleRead       = "stale-read"
	anomalyLostUpdate      = "lost-update"
	anomalyUnwrittenValue  = "unwritten-value"
	anomalyMissingKey      = "missing-key"
	anomalyNotLinearizable = "not-linearizable"
)

// KindUndecided is the kind of problem for a history whose linearizability check did not finish. It fails a scenario's
// expectation "wrong", which limits the number of incorrect responses.
const KindUndecided = "undecided"

// judge checks that the store has accepted a write since the last fault, if the scenario requires that. A node that has
// stopped answering only gets a warning, because Maelstrom allows a node to be unavailable.
func (k *linKVStore) judge() {
	k.judgeProgress()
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
	var examples []fleet.NodeExample
	for i, result := range results {
		switch result.Verdict {
		case linear.Undecided:
			undecided = append(undecided, k.keys[i])
		case linear.NotLinearizable:
			examples = append(examples, k.example(k.keys[i], result))
		}
	}
	if wrong := len(examples); wrong > 0 {
		smallest := slices.MinFunc(examples, func(a, b fleet.NodeExample) int { return exampleCost(a) - exampleCost(b) })
		smallest.Text += fmt.Sprintf(" (not linearizable: %d of %s)", wrong, quantity.Count(len(results)-len(undecided), "checked key"))
		c.anomaly(smallest)
		c.report.Wrong += wrong - 1
	}
	if len(undecided) > 0 {
		first := undecided[0].ops[0]
		p := undecidedKeys(first.invoked, undecided[0].key, len(undecided))
		if len(examples) == linear.MaxWrong {
			p.text = fmt.Sprintf("has %s that the check skipped, since it stops after %d wrong ones", quantity.Count(len(undecided), "key"), linear.MaxWrong)
		}
		c.complain(c.nodes[first.node-1], p)
	}
}

// exampleCost ranks examples, and lower is better. Examples that Maelstrom would also reject come first, then shorter ones.
func exampleCost(e fleet.NodeExample) int {
	if e.BeyondMaelstrom {
		return maxPerKey + len(e.Operations)
	}
	return len(e.Operations)
}

// example builds a counterexample for a history that is not linearizable. It shows result.Core, a small set of
// operations that already has no valid order, and the writes whose values those operations observed.
func (k *linKVStore) example(r *register, result linear.Result) fleet.NodeExample {
	var core []*registerOp
	for _, i := range result.Core {
		core = append(core, r.checked[i])
	}
	// Writes alone can always be ordered, so the core has at least one completed read or compare-and-set.
	observers := slices.DeleteFunc(slices.Clone(core), func(op *registerOp) bool { return op.kind == linear.Write || op.outcome == outcomeUnknown })
	culprit := slices.MaxFunc(observers, func(a, b *registerOp) int { return a.completed.Compare(b.completed) })
	var e fleet.NodeExample
	e.Anomaly, e.Text = r.explain(core, culprit)
	e.BeyondMaelstrom = result.NeedsMissing
	shown := slices.Clone(core)
	for _, observer := range observers {
		if source := r.sourceOf(observer); source != nil && !slices.Contains(shown, source) {
			shown = append(shown, source)
		}
	}
	for _, op := range shown {
		row := op.row(op.text())
		row.Culprit = op == culprit
		if op.foundNoKey() {
			row.Outcome = fleet.OutcomeOK
		}
		if row.Ended.IsZero() {
			row.Ended = k.c.Now() // The operation is still open, because its node is paused.
		}
		e.Operations = append(e.Operations, row)
	}
	return e
}

// sourceOf returns the last write or compare-and-set that tried to store the value which observer saw, or nil. It
// prefers an operation that did not fail.
func (r *register) sourceOf(observer *registerOp) (source *registerOp) {
	for _, op := range r.ops {
		stores := op != observer && op.kind != linear.Read && op.to == observer.from && !op.invoked.After(observer.completed)
		if stores && (source == nil || source.outcome == outcomeFailed || op.outcome != outcomeFailed) {
			source = op
		}
	}
	return source
}

// explain classifies a violation of linearizability, and describes it for the user. core is a small set of operations
// that has no valid order, sorted by invocation time. culprit is the read or compare-and-set in core that completed
// last.
func (r *register) explain(core []*registerOp, culprit *registerOp) (anomaly, text string) {
	found := fmt.Sprintf("%s read %s for key %d", culprit.client, culprit.observed(), r.key)
	remedy := "answer only after a majority of the nodes has agreed on the order, for reads too"
	if len(core) == 1 {
		remedy = "keep each value as it came, and answer with a definite error only if the request can never take effect"
	}
	if culprit.kind == linear.CAS {
		found = fmt.Sprintf("a cas of %s succeeded as if it had found %d in key %d", culprit.client, culprit.from, r.key)
		remedy = "compare the field from with the key's value, and answer with error 22 if they differ; if the node does that, " + remedy
	}
	first := core[0] // If core has two operations, first becomes the one that is not the culprit.
	if first == culprit {
		first = core[len(core)-1]
	}
	isPair := len(core) == 2 && first.outcome != outcomeUnknown
	switch {
	case len(core) == 1:
		return anomalyUnwrittenValue, found + ", but no write or cas can have stored that; " + remedy
	case isPair && first.kind == linear.CAS && culprit.kind == linear.CAS && first.from == culprit.from && first.to != first.from:
		return anomalyLostUpdate, fmt.Sprintf("the cas of %s and of %s both replaced %d in key %d, and nothing can have stored %[3]d again between them; %[5]s",
			core[0].client, core[1].client, first.from, r.key, remedy)
	case isPair && first.completed.Before(culprit.invoked):
		anomaly = anomalyStaleRead
		if culprit.from == linear.Missing {
			anomaly = anomalyMissingKey
		}
		return anomaly, fmt.Sprintf("%s, although it began %s after %s got the answer to %q, and no other operation can explain the change; %s",
			found, quantity.Time(culprit.invoked.Sub(first.completed)), first.client, first.text(), remedy)
	}
	return anomalyNotLinearizable, found + ", and no order of the example's operations fits their times and answers, whatever other operations did; " + remedy
}

func undecidedKeys(at time.Time, firstKey, keys int) problem {
	return problem{kind: KindUndecided, note: true, at: at, text: fmt.Sprintf("may or may not be linearizable: the search for an order ran out of time or memory "+
		"for %s, first for key %d; run it again on an idle machine, or with fewer nodes or a lower rate", quantity.Count(keys, "key"), firstKey)}
}
