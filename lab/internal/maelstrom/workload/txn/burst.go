package txn

import (
	"slices"

	"hearsay/lab/internal/maelstrom/history"
)

// A node answers a transaction within microseconds, so at any usual rate two transactions hardly ever overlap. This file
// sends some in bursts, which gives a node without isolation the chance to interleave them.

// burstReads is how often a writer in a burst reads its key between its two writes. That exceeds Maelstrom's
// limit on steps. But a node takes longer to parse a transaction than to run it, so only a long one is still running when the
// next has been parsed. Reads cost the node no replication.
const burstReads = 256

// One in burstWriterEvery transactions of a burst is such a writer.
const burstWriterEvery = 4

type bursts struct {
	size    int // How many transactions a burst has. Zero means no bursts.
	since   int // How many other transactions have begun since the last burst.
	count   int
	clients map[int][]*history.Session // By node, the clients that only take part in bursts.
}

// SetBurst makes a quarter of the transactions arrive in bursts of this size, each at one node. Zero turns that off.
func (r *Workload) SetBurst(size int) {
	r.bursts = bursts{size: size, clients: map[int][]*history.Session{}}
}

// burstIfDue starts the transactions of a burst at the same instant, all on one new key. The nodes take turns. A burst uses
// up the time of its transactions, so the rate stays the same.
func (r *Workload) burstIfDue() {
	b := &r.bursts
	b.since++
	if b.size == 0 || b.since < 3*b.size {
		return
	}
	b.since = 0
	b.count++
	node := 1 + b.count%len(r.h.Nodes)
	for len(b.clients[node]) < b.size {
		b.clients[node] = append(b.clients[node], r.c.NewSession(node))
	}
	// Some transactions write the key twice, and all read it. None may see the first value of another.
	key := r.keys.NewKey()
	read := []step{{key: key}}
	written := 0
	for i, s := range b.clients[node] {
		if !r.c.IsFree(s) {
			continue
		}
		steps := slices.Clone(read)
		if i%burstWriterEvery == 0 {
			first := []step{{write: true, key: key, value: written + 1}}
			second := []step{{write: true, key: key, value: written + 2}}
			steps = slices.Concat(read, first, slices.Repeat(read, burstReads), second)
			written += 2
		}
		r.run(r.c.Begin(s), steps, nil)
		r.c.SkipTurn()
	}
}
