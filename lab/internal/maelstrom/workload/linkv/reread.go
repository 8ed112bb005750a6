package linkv

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/linear"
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

// Sweep reads keys at one node. Its times are by the clock Client.Awake.
type Sweep struct {
	store    *Workload
	node     *history.Node
	keys     []*Register // The keys that it still has to ask for.
	underWay []*Op

	until    time.Time // It starts no read after this.
	answered time.Time // When a read last succeeded, or else when the sweep began.
	retryAt  time.Time
}

func (k *Workload) newSweep(n *history.Node, keys []*Register, within time.Duration) *Sweep {
	now := k.c.Awake()
	return &Sweep{store: k, node: n, keys: slices.Clone(keys), until: now.Add(within), answered: now}
}

// Advance starts the reads that are due, and reports whether the sweep has ended.
func (w *Sweep) Advance() (done bool) {
	now := w.store.c.Awake()
	w.underWay = slices.DeleteFunc(w.underWay, func(op *Op) bool {
		switch {
		case op.UnderWay():
			return false
		case op.counts():
			op.Register.readAt = append(op.Register.readAt, w.node)
			w.answered = now
		default:
			w.keys = append(w.keys, op.Register)
			w.retryAt = now.Add(sweepRetry)
		}
		return true
	})
	if !w.node.Running() {
		return true
	}
	if now.After(w.until) || now.Sub(w.answered) > sweepGivesUp {
		w.keys = nil
	}
	for len(w.keys) > 0 && len(w.underWay) < sweepWidth && !now.Before(w.retryAt) {
		w.underWay = append(w.underWay, w.store.ReadAt(w.node.Number, w.keys[0]))
		w.keys = w.keys[1:]
	}
	return len(w.underWay)+len(w.keys) == 0
}

// RetireKeys gives all clients new keys.
func (k *Workload) RetireKeys() { clear(k.current) }

// RereadAt returns a sweep of the keys with an acknowledged change that no sweep has read at this run of a node.
func (k *Workload) RereadAt(n *history.Node, within time.Duration) *Sweep {
	var keys []*Register
	for _, r := range slices.Backward(k.keys) {
		if len(keys) < maxRereads && !slices.Contains(r.readAt, n) && slices.ContainsFunc(r.ops, (*Op).Changed) {
			keys = append(keys, r)
		}
	}
	return k.newSweep(n, keys, within)
}

// Finish reads every key at every running node. Maelstrom makes no such reads.
func (k *Workload) Finish() (done bool) {
	if k.progress.missed() {
		return true
	}
	if k.finals == nil {
		for _, r := range k.keys {
			r.readAt = nil
		}
		for _, n := range k.h.Nodes {
			k.finals = append(k.finals, k.newSweep(n, k.keys, finalSweepsFor))
		}
	}
	done = true
	for _, w := range k.finals {
		done = w.Advance() && done
	}
	if done {
		k.noteUnread()
	}
	return done
}

func (k *Workload) noteUnread() {
	unread := 0
	for _, r := range k.keys {
		if len(r.readAt) == 0 {
			unread++
		}
	}
	if unread > 0 {
		text := fmt.Sprintf("no node answered the final read of %d of the %s, so a lost write may have gone unnoticed",
			unread, quantity.Count(len(k.keys), "key"))
		k.h.NoteRun("final-reads", text)
	}
}

// ReadAt sends a read from a new client. The final reads do not count as operations.
func (k *Workload) ReadAt(node int, r *Register) *Op {
	begin := k.c.Begin
	if k.finals != nil {
		begin = k.c.BeginUncounted
	}
	return k.send(r, &Op{Operation: begin(k.c.NewSession(node)), kind: linear.Read, from: linear.Missing})
}

// WriteAt sends a write from a new client. Two writes in a row have different values.
func (k *Workload) WriteAt(node int, r *Register) *Op {
	value := (r.key + len(r.ops)) % linear.Values
	return k.send(r, &Op{Operation: k.c.Begin(k.c.NewSession(node)), kind: linear.Write, to: value})
}

// SwapAfter sends a cas from a new client, which expects the value of a write.
func (k *Workload) SwapAfter(write *Op) *Op {
	op := &Op{Operation: k.c.Begin(k.c.NewSession(write.Node)), kind: linear.CAS, from: write.to, to: (write.to + 1) % linear.Values}
	return k.send(write.Register, op)
}
