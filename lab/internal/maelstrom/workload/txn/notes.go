package txn

import (
	"fmt"
	"slices"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// This file has the notes on transactions. They fail no run.

// minOverlapping is how many transactions must overlap with a conflicting one for isolation to count as tested. A node
// that locks each step needs hundreds of overlaps before two transactions interleave.
const minOverlapping = 500

// noteIsolation warns if few transactions were under way at one node together with another that uses the same key.
func (r *Workload) noteIsolation() {
	overlapping := r.countOverlapping()
	if overlapping >= minOverlapping || r.h.Report.Operations == 0 {
		return
	}
	text := fmt.Sprintf("isolation was hardly tested: only %s of %s overlapped at one node with another on the same key; "+
		"give the step clients a higher rate, or a burst such as burst: 16", quantity.Number(overlapping), quantity.Count(r.h.Report.Operations, "transaction"))
	r.h.NoteRun("isolation", text)
}

func (r *Workload) countOverlapping() int {
	overlapping := map[*txn]bool{}
	underWay := map[int][]*txn{} // By node.
	for _, t := range r.history {
		if t.Outcome != history.OutcomeOK || t.final {
			continue
		}
		others := slices.DeleteFunc(underWay[t.Node], func(other *txn) bool { return other.Completed.Before(t.Invoked) })
		for _, other := range others {
			if t.writesKeyOf(other) || other.writesKeyOf(t) {
				overlapping[t] = true
				overlapping[other] = true
			}
		}
		underWay[t.Node] = append(others, t)
	}
	return len(overlapping)
}

func (t *txn) writesKeyOf(other *txn) bool {
	return slices.ContainsFunc(t.steps, func(s step) bool { return s.write && slices.ContainsFunc(other.steps, s.hasSameKey) })
}

// noteOwnWrites reports the shortest transaction that did not read its own write. Maelstrom allows that.
func (r *Workload) noteOwnWrites() {
	var shortest *txn
	cases := 0
	for _, t := range r.history {
		if t.missesOwnWrite() {
			cases++
			if shortest == nil || len(t.steps) < len(shortest.steps) {
				shortest = t
			}
		}
	}
	if cases == 0 {
		return
	}
	text := fmt.Sprintf("did not show a transaction its own write, as in %q (%s in all). "+
		"A read should look in its transaction's own writes first. If yours does, and the node has several threads, "+
		"run each transaction under one lock. This fails no run, since Maelstrom allows it",
		shortest.describe().Text, quantity.Count(cases, "transaction"))
	r.h.Complain(r.h.Nodes[shortest.Node-1], protocol.Problem{Kind: "own-write", Note: true, At: shortest.Invoked, Text: text})
}

func (t *txn) missesOwnWrite() bool {
	for i, s := range t.steps {
		if own := lastWrite(t.steps[:i], s.key); t.hasReads && !s.write && own != nullValue && own != s.value {
			return true
		}
	}
	return false
}

// readsOnlyNull reports whether no read at any node has returned a value.
func (r *Workload) readsOnlyNull() bool {
	return !slices.ContainsFunc(r.history, func(t *txn) bool {
		return slices.ContainsFunc(t.steps, func(s step) bool { return !s.write && s.value != nullValue })
	})
}
