package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// This file adds a liveness check to lin-kv: the store must accept a write again after the last fault. Maelstrom has no
// such check. A store that stops answering is still linearizable, so Maelstrom passes it.

// KindNoProgress names the failure of a lin-kv store that acknowledges no write in time after the last fault. It is
// used both as a problem's kind and as an anomaly's name. It fails the scenario's expectation "progress".
const KindNoProgress = "no-progress"

const (
	// longStall is the shortest stall of the lab that counts as a fault. It delays all heartbeats, so it can depose a leader.
	longStall = 200 * time.Millisecond
	// maxProgressWaits limits the wait on a host that keeps stalling, as a multiple of the time that a scenario allows.
	maxProgressWaits = 5
	// trickleGap is the mean time between operations while the clients only wait for the store to recover. At the full
	// rate, each new leader would collect unanswered entries faster than some can search a follower's log.
	trickleGap = 250 * time.Millisecond
)

// progress tracks whether a store has changed a value since the last fault. The zero value requires nothing.
type progress struct {
	within time.Duration
	// faultAt is when the last fault was made or healed, or when the clients began if that is later.
	faultAt time.Time
	// faultAwake is faultAt on the clock Cluster.awake, which stops while the host stalls the lab. Such a stall
	// therefore does not use up the nodes' time.
	faultAwake time.Time
	stallAwake time.Time // When the last long stall ended, on the same clock.
	made       bool
}

// missed reports whether a write was required after the last fault, and none was acknowledged in time. Call it once the
// clients have finished.
func (p progress) missed() bool { return p.within > 0 && !p.made }

// RequireProgress sets a liveness deadline for lin-kv: some node must acknowledge a write or a compare-and-set no later
// than within after the last fault. The clients keep running until that happens or the deadline passes. Zero disables
// the check. Call RequireProgress when the clients start.
func (c *Cluster) RequireProgress(within time.Duration) {
	c.progress.within = within
	c.restartProgress()
}

func (c *Cluster) restartProgress() {
	c.progress = progress{within: c.progress.within, faultAt: c.Now(), faultAwake: c.awake()}
}

func (c *Cluster) awaitsProgress() bool {
	p := c.progress
	undisturbed := c.awake().Sub(later(p.faultAwake, p.stallAwake))
	return !p.made && undisturbed < p.within && c.awake().Sub(p.faultAwake) < maxProgressWaits*p.within
}

// noteProgress is called for each acknowledged write or compare-and-set. The operation counts as progress if it began
// after the last fault, and the deadline has not passed.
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
	// Prefer a request that timed out as the example, because the other nodes may only be waiting for that request's
	// node.
	culprit := attempts[max(0, slices.IndexFunc(attempts, (*registerOp).timedOut))]
	n := k.c.nodes[culprit.node-1]
	p.at = culprit.invoked
	p.text += fmt.Sprintf(" (the clients made %s): look for an election that never ends, a log that never catches up, or %s",
		quantity.Count(len(attempts), "attempt"), deadlock)
	row := culprit.row(culprit.text())
	if row.Ended.IsZero() {
		row.Ended = k.c.Now() // The operation is still open, because its node is paused.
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
