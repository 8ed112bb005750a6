package maelstrom

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// maxExample bounds the operations of one example, so that a terminal and the page can show it. Its text says how many are left out.
const maxExample = 40

// anomaly counts a wrong response, which fails the expectation "wrong", and keeps its example. Only the first example of
// each anomaly is kept, so a judge must report its smallest example first. The example needs at least one operation.
func (c *Cluster) anomaly(e fleet.NodeExample) {
	e = c.keepExample(e)
	culprit := Culprit(e)
	_ = c.wrong(c.nodes[culprit.Node-1], momentOf(culprit), "shows the anomaly "+e.Anomaly+": "+e.Text) // No person waits for the error.
}

// keepExample completes an example, and adds it to the report unless the report already has one for the same anomaly.
func (c *Cluster) keepExample(e fleet.NodeExample) fleet.NodeExample {
	e = CompleteExample(e)
	if !slices.ContainsFunc(c.report.Examples, func(known fleet.NodeExample) bool { return known.Anomaly == e.Anomaly }) {
		c.report.Examples = append(c.report.Examples, e)
	}
	return e
}

// CompleteExample sorts an example's operations, names their nodes, and bounds their number. If the judge has marked no culprit, the
// operation that ended last becomes it.
func CompleteExample(e fleet.NodeExample) fleet.NodeExample {
	ops := slices.Clone(e.Operations)
	slices.SortStableFunc(ops, func(a, b fleet.NodeOperation) int { return a.Began.Compare(b.Began) })
	last := 0
	for i := range ops {
		ops[i].Name = Name(ops[i].Node)
		if !ops[i].Ended.Before(ops[last].Ended) {
			last = i
		}
	}
	culprit := slices.IndexFunc(ops, isCulprit)
	if culprit < 0 {
		culprit = last
		ops[culprit].Culprit = true
	}
	if omitted := len(ops) - maxExample; omitted > 0 {
		from := min(omitted, max(0, culprit+1-maxExample))
		ops = ops[from : from+maxExample]
		e.Text += " (the example leaves out " + quantity.Count(omitted, "further operation") + ")"
	}
	e.Operations = ops
	return e
}

func isCulprit(op fleet.NodeOperation) bool { return op.Culprit }

// Culprit is the operation at which an example's anomaly shows. It is the zero value if a damaged file marks none.
func Culprit(e fleet.NodeExample) fleet.NodeOperation {
	if i := slices.IndexFunc(e.Operations, isCulprit); i >= 0 {
		return e.Operations[i]
	}
	return fleet.NodeOperation{}
}

// momentOf returns the time at which a replay opens for an operation: its response, or its request if the result is unknown.
func momentOf(op fleet.NodeOperation) time.Time {
	if op.Outcome == fleet.OutcomeUnknown {
		return op.Began
	}
	return op.Ended
}
