package maelstrom

import (
	"slices"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// findings counts how often each kind of anomaly occurs in a history, and keeps a counterexample for the first
// occurrence. The zero value is ready to use.
type findings []finding

type finding struct {
	example fleet.NodeExample
	cases   int
}

// add counts one case. It calls describe only for the first case of an anomaly.
func (f *findings) add(anomaly string, describe func() fleet.NodeExample) {
	if i := slices.IndexFunc(*f, func(known finding) bool { return known.example.Anomaly == anomaly }); i >= 0 {
		(*f)[i].cases++
		return
	}
	example := describe()
	example.Anomaly = anomaly
	*f = append(*f, finding{example: example, cases: 1})
}

// reportFindings puts the anomalies into the verdict. Each case counts as one wrong answer.
func (c *Cluster) reportFindings(all findings) {
	total := 0
	for _, f := range all {
		total += f.cases
	}
	for _, f := range all {
		switch {
		case len(all) > 1:
			f.example.Text += " (this anomaly has " + quantity.Number(f.cases) + " of the " + quantity.Count(total, "case") + ")"
		case f.cases > 1:
			f.example.Text += " (one of " + quantity.Count(f.cases, "case") + ")"
		}
		for i, op := range f.example.Operations {
			if op.Ended.IsZero() {
				f.example.Operations[i].Ended = c.Now() // The operation is still open, because its node is paused.
			}
		}
		c.anomaly(f.example)
		c.report.Wrong += f.cases - 1
	}
}

// exampleOf builds a counterexample. culprit is the operation that reveals the anomaly, and others are the operations
// that prove it wrong.
func exampleOf(text string, culprit fleet.NodeOperation, others ...fleet.NodeOperation) fleet.NodeExample {
	culprit.Culprit = true
	return fleet.NodeExample{Text: text, Operations: append(slices.Clone(others), culprit)}
}

// beyondMaelstrom marks an example as violating a rule that Maelstrom itself does not check.
func beyondMaelstrom(e fleet.NodeExample) fleet.NodeExample {
	e.BeyondMaelstrom = true
	return e
}

// row returns the operation in the form in which a counterexample displays it, with text as its description.
func (op *operation) row(text string) fleet.NodeOperation {
	outcomes := [...]fleet.NodeOutcome{outcomeUnknown: fleet.OutcomeUnknown, outcomeOK: fleet.OutcomeOK, outcomeFailed: fleet.OutcomeFailed}
	return fleet.NodeOperation{Client: op.client, Node: op.node, Text: text, Began: op.invoked, Ended: op.completed, Outcome: outcomes[op.outcome]}
}

// answeredRow is like row, for an operation that has just received a valid response but may not have ended yet.
func (c *Cluster) answeredRow(op *operation, text string) fleet.NodeOperation {
	row := op.row(text)
	row.Ended = c.Now()
	row.Outcome = fleet.OutcomeOK
	return row
}

// whyNotShared returns a hint for the user: the likely reason that node n lacks data which another node has
// acknowledged, and how to fix that. what names the data, such as "element".
func (c *Cluster) whyNotShared(n *node, what string) string {
	switch {
	case c.report.Messages == 0:
		return "no node has sent any message; send each " + what + " to the other nodes"
	case n.Run > 1:
		return n.Name + " has restarted with no memory; have it ask the other nodes for their state"
	case n.cutOff:
		return "a partition dropped messages to " + n.Name + "; send each " + what + " again until the other node acknowledges it"
	}
	return "check that each " + what + " is sent to all nodes, and that they store it"
}

// whyForgotten returns a hint for the user: the likely reason that node n lacks data which it has acknowledged itself,
// and how to fix that. what names the data, such as "element".
func whyForgotten(n *node, what string) string {
	if n.Run > 1 {
		return n.Name + " has restarted with no memory; keep each " + what + " in a service or at another node before you answer"
	}
	return "store each " + what + " before you answer, and let no older state replace it"
}
