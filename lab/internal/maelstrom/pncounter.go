package maelstrom

import (
	"encoding/json"
	"fmt"

	"hearsay/lab/fleet"
)

// PNCounter is Maelstrom's workload for a counter that can be incremented and decremented. Only the final reads are
// checked.
const PNCounter Workload = "pn-counter"

const anomalyWrongSum = "wrong-sum"

// negativeDeltas is advice for a node that merges totals by their maximum. That works for g-counter, but loses
// decrements.
const negativeDeltas = "a negative delta lowers a total, so merging totals by their maximum loses it; " +
	"keep for each node one total of its increments and one of its decrements"

// Each add has a random delta in this range, as in Maelstrom.
const (
	lowestDelta  = -5
	highestDelta = 4
)

// pnCounter generates and checks the operations of the pn-counter workload.
type pnCounter struct {
	c      *Cluster
	adds   []counterOp
	finals finalReads
	final  map[int]counterOp // The final read of each node that has answered one.
}

// counterOp is an add with its delta, or a read with its value.
type counterOp struct {
	*operation
	number int
}

func newPNCounter(c *Cluster) driver { return &pnCounter{c: c, final: map[int]counterOp{}} }

func (p *pnCounter) operate(s *session) {
	op := p.c.begin(s)
	rng := p.c.load.rng
	if rng.IntN(2) == 0 {
		p.read(op, func(int) {})
		return
	}
	delta := lowestDelta + rng.IntN(highestDelta-lowestDelta+1)
	p.adds = append(p.adds, counterOp{op, delta})
	p.c.call(op, call{body: labBody{Type: typeAdd, Delta: &delta}})
}

func (p *pnCounter) read(op *operation, answered func(value int)) {
	var value int
	p.c.call(op, call{
		body:  labBody{Type: typeRead},
		field: "value",
		parse: func(field json.RawMessage) string {
			var ok bool
			if value, ok = integer(field); !ok {
				return "put the counter, even if it is 0, as a whole number into the field value"
			}
			return ""
		},
		then: func() { answered(value) },
	})
}

func (p *pnCounter) finish() bool {
	return p.finals.advance(p.c, func(s *session) *operation {
		if _, done := p.final[s.node]; done {
			return nil
		}
		op := p.c.begin(s)
		p.read(op, func(value int) { p.final[s.node] = counterOp{op, value} })
		return op
	})
}

// sums returns the values that a final read may have. An add without an acknowledgement may or may not count.
func (p *pnCounter) sums() *counter {
	sums := &counter{}
	for _, add := range p.adds {
		switch {
		case add.outcome == outcomeOK:
			sums.sum += add.number
		case add.number < 0:
			// The counter type supports only optional increments. So apply the decrement, and add an optional increment that
			// undoes it.
			sums.sum += add.number
			sums.mayAdd(-add.number)
		default:
			sums.mayAdd(add.number)
		}
	}
	return sums
}

func (p *pnCounter) judge() {
	sums := p.sums()
	want := fmt.Sprintf("the adds sum to %d", sums.sum)
	if sums.most() > sums.sum {
		want = fmt.Sprintf("no combination of the unacknowledged adds gives that sum (the possible sums are between %d and %d)", sums.sum, sums.most())
	}
	var all findings
	for _, n := range p.c.nodes {
		read, answered := p.final[n.Number]
		if !answered || sums.allows(read.number) {
			continue
		}
		all.add(anomalyWrongSum, func() fleet.NodeExample {
			others := p.differingRead(read)
			text := fmt.Sprintf("%s reads %d in the end, but %s: %s", n.Name, read.number, want, p.whyWrong(n, len(others) > 0))
			return exampleOf(text, read.finalRow(), others...)
		})
	}
	p.c.reportFindings(all)
}

func (r counterOp) finalRow() fleet.NodeOperation {
	return r.row(fmt.Sprintf("final read → %d", r.number))
}

// differingRead returns one final read of another node with another value, if there is any.
func (p *pnCounter) differingRead(read counterOp) []fleet.NodeOperation {
	for _, n := range p.c.nodes {
		if other, answered := p.final[n.Number]; answered && other.number != read.number {
			return []fleet.NodeOperation{other.finalRow()}
		}
	}
	return nil
}

// whyWrong is the likely cause of a wrong final read, with the remedy.
func (p *pnCounter) whyWrong(n *node, nodesDiffer bool) string {
	switch stale := n.staleKey(); {
	case p.c.counter.overwrite != "":
		return p.c.counter.overwrite + "; use cas, and try again if that fails"
	case stale != "":
		return "its last answer for " + stale + " was stale; write a new value before you read"
	case !nodesDiffer:
		return "adds were lost or counted twice; " + negativeDeltas
	case p.c.report.Messages == 0 || n.Run > 1:
		return "the nodes disagree: " + p.c.whyNotShared(n, "add")
	}
	// The reads cannot tell a wrong merge from a message that never arrived, so the advice covers both.
	return "the nodes disagree: " + negativeDeltas + "; send those totals to all nodes again and again, so that a lost message does no harm"
}
