package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/internal/linear"
	"hearsay/lab/quantity"
)

// This file reads keys of lin-kv that the clients no longer use. The next write to a busy key hides a lost one, but a
// retired key keeps the damage.

const (
	// sweepWidth is how many reads of a sweep are under way at a time.
	sweepWidth = 8
	// A sweep waits for sweepRetry after a failed read. It gives up once its reads have only failed for sweepGivesUp, because a
	// correct follower may refuse all reads.
	sweepRetry   = 250 * time.Millisecond
	sweepGivesUp = 4 * time.Second
	// maxRereads limits the keys that the nemesis reads at one leader in one go. It takes the newest ones, and leaves the
	// others to the final reads.
	maxRereads = 48
	// finalSweepsFor limits the duration of the final reads. The verdict notes the keys that no node has answered by then.
	finalSweepsFor = 20 * time.Second
)

// sweep reads keys at one node. Its times are by the clock Cluster.awake.
type sweep struct {
	store    *linKVStore
	node     *node
	keys     []*register // The keys that it still has to ask for.
	underWay []*registerOp

	until    time.Time // It starts no read after this.
	answered time.Time // When a read last succeeded, or else when the sweep began.
	retryAt  time.Time
}

func (k *linKVStore) newSweep(n *node, keys []*register, within time.Duration) *sweep {
	now := k.c.awake()
	return &sweep{store: k, node: n, keys: slices.Clone(keys), until: now.Add(within), answered: now}
}

// advance starts the reads that are due, and reports whether the sweep has ended.
func (w *sweep) advance() (done bool) {
	now := w.store.c.awake()
	w.underWay = slices.DeleteFunc(w.underWay, func(op *registerOp) bool {
		switch {
		case op.underWay():
			return false
		case op.counts():
			op.register.readAt = append(op.register.readAt, w.node)
			w.answered = now
		default:
			w.keys = append(w.keys, op.register)
			w.retryAt = now.Add(sweepRetry)
		}
		return true
	})
	if !w.node.running() {
		return true
	}
	if now.After(w.until) || now.Sub(w.answered) > sweepGivesUp {
		w.keys = nil
	}
	for len(w.keys) > 0 && len(w.underWay) < sweepWidth && !now.Before(w.retryAt) {
		w.underWay = append(w.underWay, w.store.readAt(w.node.Number, w.keys[0]))
		w.keys = w.keys[1:]
	}
	return len(w.underWay)+len(w.keys) == 0
}

// retireKeys gives all clients new keys.
func (k *linKVStore) retireKeys() { clear(k.current) }

// rereadAt returns a sweep of the keys with an acknowledged change that no sweep has read at this run of a node.
func (k *linKVStore) rereadAt(n *node) *sweep {
	var keys []*register
	for _, r := range slices.Backward(k.keys) {
		if len(keys) < maxRereads && !slices.Contains(r.readAt, n) && slices.ContainsFunc(r.ops, (*registerOp).changed) {
			keys = append(keys, r)
		}
	}
	return k.newSweep(n, keys, catchUpWithin)
}

// finish reads every key at every running node. Maelstrom makes no such reads.
func (k *linKVStore) finish() (done bool) {
	if k.c.progress.missed() {
		return true
	}
	if k.finals == nil {
		for _, r := range k.keys {
			r.readAt = nil
		}
		for _, n := range k.c.nodes {
			k.finals = append(k.finals, k.newSweep(n, k.keys, finalSweepsFor))
		}
	}
	done = true
	for _, w := range k.finals {
		done = w.advance() && done
	}
	if done {
		k.noteUnread()
	}
	return done
}

func (k *linKVStore) noteUnread() {
	unread := 0
	for _, r := range k.keys {
		if len(r.readAt) == 0 {
			unread++
		}
	}
	if unread > 0 {
		text := fmt.Sprintf("no node answered the final read of %d of the %s, so a lost write may have gone unnoticed",
			unread, quantity.Count(len(k.keys), "key"))
		k.c.noteRun("final-reads", text)
	}
}

// readAt sends a read from a new client. The final reads do not count as operations.
func (k *linKVStore) readAt(node int, r *register) *registerOp {
	begin := k.c.begin
	if k.c.finishing {
		begin = k.c.beginUncounted
	}
	return k.send(r, &registerOp{operation: begin(k.c.newSession(node)), kind: linear.Read, from: linear.Missing})
}

// writeAt sends a write from a new client. Two writes in a row have different values.
func (k *linKVStore) writeAt(node int, r *register) *registerOp {
	value := (r.key + len(r.ops)) % linear.Values
	return k.send(r, &registerOp{operation: k.c.begin(k.c.newSession(node)), kind: linear.Write, to: value})
}

// swapAfter sends a cas from a new client, which expects the value of a write.
func (k *linKVStore) swapAfter(write *registerOp) *registerOp {
	op := &registerOp{operation: k.c.begin(k.c.newSession(write.node)), kind: linear.CAS, from: write.to, to: (write.to + 1) % linear.Values}
	return k.send(write.register, op)
}
