package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// A store that does nothing is linearizable, so Maelstrom passes it. This file has the rule that it must work again after the
// last fault.

// KindNoProgress is the problem, and the anomaly, of a store that has not worked again in time. It fails the expectation progress.
const KindNoProgress = "no-progress"

// progress tracks whether a store has changed a value since the last fault. The zero value requires nothing.
type progress struct {
	within time.Duration
	// faultAt is when the last fault was made or healed, or when the clients began if that is later.
	faultAt time.Time
	// faultAwake is the same by Cluster.awake, so that a stall of the machine does not count against the nodes.
	faultAwake time.Time
	made       bool
}

// missed reports whether the rule is broken. Call it once the clients are done.
func (p progress) missed() bool { return p.within > 0 && !p.made }

// RequireProgress says that some node of lin-kv must acknowledge a write or a cas within so long after the last fault. The clients
// go on until one has, or until that time is over. Zero requires nothing. Call it when the clients start.
func (c *Cluster) RequireProgress(within time.Duration) {
	c.progress.within = within
	c.restartProgress()
}

func (c *Cluster) restartProgress() {
	c.progress = progress{within: c.progress.within, faultAt: c.Now(), faultAwake: c.awake()}
}

func (c *Cluster) awaitsProgress() bool {
	return !c.progress.made && c.awake().Sub(c.progress.faultAwake) < c.progress.within
}

// noteProgress takes an acknowledged write or cas.
func (c *Cluster) noteProgress(op *operation) {
	if c.awaitsProgress() && !op.invoked.Before(c.progress.faultAt) {
		c.progress.made = true
	}
}

func (k *linKVStore) judgeProgress() {
	rule := k.c.progress
	if !rule.missed() {
		return
	}
	attempts := k.changesSince(rule.faultAt)
	p := problem{kind: KindNoProgress, note: true, at: rule.faultAt}
	p.text = fmt.Sprintf("acknowledged no write or cas within %v after the last fault, and neither did any other node", rule.within)
	if len(attempts) == 0 {
		p.text += ": no client could send one; start or resume the nodes before the end"
		k.c.complain(k.c.nodes[0], p)
		return
	}
	// A request without an answer is the best clue, since the other nodes may only be waiting for that node.
	culprit := attempts[max(0, slices.IndexFunc(attempts, (*registerOp).timedOut))]
	n := k.c.nodes[culprit.node-1]
	p.at = culprit.invoked
	p.text += fmt.Sprintf(" (the clients made %s): look for an election that never ends, a log that never catches up, or %s",
		quantity.Count(len(attempts), "attempt"), deadlock)
	row := culprit.row(culprit.text())
	if row.Ended.IsZero() {
		row.Ended = k.c.Now() // Its node is paused.
	}
	k.c.keepExample(fleet.NodeExample{Anomaly: KindNoProgress, Text: p.of(n).Error(), BeyondMaelstrom: true, Operations: []fleet.NodeOperation{row}})
	k.c.complain(n, p)
}

// changesSince returns each write and cas that began at that time or later, in the order of their requests.
func (k *linKVStore) changesSince(at time.Time) (changes []*registerOp) {
	for _, r := range k.keys {
		for _, op := range r.ops {
			if op.changes() && !op.invoked.Before(at) {
				changes = append(changes, op)
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b *registerOp) int { return a.invoked.Compare(b.invoked) })
	return changes
}

func (op *registerOp) timedOut() bool { return op.failure != nil && op.failure.kind == kindSilent }
