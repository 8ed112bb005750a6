package scenario

import (
	"slices"

	"hearsay/lab/internal/maelstrom"
)

// A machine is slow if it has held the lab up for so long, and for such a share of the run.
const (
	slowFromMS = 500
	slowShare  = 0.1
)

// slowMachine reports whether nodes have failed in a way that the machine can explain. They do not pass for that: a wasteful
// node overloads the machine too.
func (v *Verdict) slowMachine(expect []Expectation) bool {
	nodes := v.Nodes
	if nodes.StalledMS < max(slowFromMS, slowShare*nodes.ElapsedMS) {
		return false
	}
	// At best all messages come from timers, which ran on during the stalls.
	withoutStalls := nodes.PerBroadcast * (1 - nodes.StalledMS/nodes.ElapsedMS)
	for _, e := range expect {
		if c, ok := e.claim.(*messagesClaim); ok && withoutStalls > c.most {
			return false
		}
	}
	timed := func(e Outcome) bool {
		return !e.OK && (e.Name == messagesKind || e.Name == "latency" || e.Name == "delivered")
	}
	return slices.ContainsFunc(v.Expectations, timed) || slices.ContainsFunc(nodes.Problems, maelstrom.Timed)
}
