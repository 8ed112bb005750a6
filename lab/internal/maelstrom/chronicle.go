package maelstrom

import (
	"slices"
	"sort"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/oplog"
)

// maxFaults limits the recorded faults. Later ones are not recorded. Only a lab that runs for days can reach the limit.
const maxFaults = 100_000

// chronicle records a run's operations and faults, for the report's plot and for the explanation of an anomaly.
type chronicle struct {
	operations []oplog.Operation
	faults     []pastFault
}

// pastFault is a change to the nodes or the network, and the state after it.
type pastFault struct {
	oplog.Fault
	round    *round // The round of the nemesis that made the change, or nil.
	restart  []int  // The nodes that started again.
	minority []int  // The nodes that cannot exchange messages with a majority.
}

// disrupts reports whether the state can cause an election.
func (f pastFault) disrupts() bool { return f.Cut || f.Down }

// Log returns the operations and the faults so far.
func (c *Cluster) Log() oplog.Log {
	log := oplog.Log{Operations: slices.Clone(c.chronicle.operations)}
	for _, f := range c.chronicle.faults {
		log.Faults = append(log.Faults, f.Fault)
	}
	return log
}

// logRequest records a request that ends now, unless the lab has made it for its own purposes.
func (c *Cluster) logRequest(r *request, outcome fleet.NodeOutcome) {
	if !r.operation || c.live || len(c.chronicle.operations) == MaxOperations {
		return
	}
	op := oplog.Operation{Began: r.at, Took: c.Now().Sub(r.at), Node: Name(r.session.node), Type: r.Type, Outcome: outcome}
	c.chronicle.operations = append(c.chronicle.operations, op)
}

// logFault records a change that has just been made.
func (c *Cluster) logFault(text string, restart []int) {
	if len(c.chronicle.faults) == maxFaults {
		return
	}
	faults := c.network.faults
	f := pastFault{round: c.nemesis.round, restart: restart}
	f.Fault = oplog.Fault{At: c.Now(), Text: text, Cut: faults.Cut() || len(c.network.gates) > 0, Slow: len(faults.Delay)+len(faults.Loss) > 0}
	for _, n := range c.nodes {
		f.Down = f.Down || !n.Alive || n.Paused
		reached := 0
		for _, other := range c.nodes {
			if other.Alive && !other.Paused && c.connected(n.Number, other.Number) {
				reached++
			}
		}
		if 2*reached <= len(c.nodes) {
			f.minority = append(f.minority, n.Number)
		}
	}
	c.chronicle.faults = append(c.chronicle.faults, f)
}

// countUntil returns how many faults had happened at a time.
func (ch *chronicle) countUntil(at time.Time) int {
	return sort.Search(len(ch.faults), func(i int) bool { return ch.faults[i].At.After(at) })
}

// roundsUntil returns how many rounds of the nemesis had made a fault at a time.
func (ch *chronicle) roundsUntil(at time.Time) int {
	for _, f := range slices.Backward(ch.faults[:ch.countUntil(at)]) {
		if f.round != nil {
			return f.round.number
		}
	}
	return 0
}

// between returns the faults after from, up to until.
func (ch *chronicle) between(from, until time.Time) []pastFault {
	return ch.faults[ch.countUntil(from):ch.countUntil(later(from, until))]
}

// stateAt returns the last change up to a time. Before the first fault it returns the zero value, a healthy state.
func (ch *chronicle) stateAt(at time.Time) pastFault {
	if count := ch.countUntil(at); count > 0 {
		return ch.faults[count-1]
	}
	return pastFault{}
}

// leadingTo returns the faults that can explain why something that held at from no longer held at until. They begin with
// the disruption that was under way at from, or else with the next one. A round of the nemesis counts as one disruption.
func (ch *chronicle) leadingTo(from, until time.Time) []pastFault {
	faults := ch.faults[:ch.countUntil(until)]
	inEffect := max(0, ch.countUntil(from)-1)
	if inEffect >= len(faults) {
		return nil
	}
	first := slices.IndexFunc(faults[inEffect:], pastFault.disrupts)
	if first < 0 {
		return nil
	}
	first += inEffect
	for first > 0 && faults[first-1].round == faults[first].round && (faults[first].round != nil || faults[first-1].disrupts()) {
		first--
	}
	return faults[first:]
}
