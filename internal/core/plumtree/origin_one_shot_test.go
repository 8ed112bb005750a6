package plumtree

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func oneShot(number int) wire.Origin {
	return wire.NewOrigin(wire.ID(fmt.Sprintf("%032x", number)), wire.OneShotEpoch(uint64(number)))
}

// addNow gives a tree one message of a new origin, a second after the last one.
func addNow(tree *Tree, id wire.Origin) {
	tree.Advance(tree.cfg.Started.Add(tree.now + time.Second))
	o := tree.meet(id, "cron")
	tree.log.Append(&o.Origin, journal.Entry{Published: tree.now}, &wire.Msg{Hops: 1, Number: o.Slot, Seq: 1}, tree.now)
	o.taken = 1
}

func TestOneShotSendersEvictNoMachine(t *testing.T) {
	inMemory := New(Config{Self: letter('a'), Name: "peer", Started: agedNow, Retain: 24 * time.Hour, RetainBytes: 8 << 20}, rand.New(rand.NewPCG(1, 1)))
	inMemory.ScaleOrigins(agedScale)
	for name, tree := range map[string]*Tree{"with a disk": treeWithJobs('a', time.Hour, 0, 0, 0), "in memory": inMemory} {
		t.Run(name, func(t *testing.T) {
			machines := tree.room / 2
			for i := 1; i <= machines; i++ {
				addNow(tree, job(i))
			}
			for i := range 3 * tree.room {
				addNow(tree, oneShot(i))
			}
			wantNewestJobs(t, tree, machines)
		})
	}
}

// Origins without the tag may be the senders of an earlier release.
func TestOneShotSendersGetHalfOfATableOfOtherOrigins(t *testing.T) {
	tree := treeWithJobs('a', time.Hour, 1, 1, agedRoom)
	for i := range agedRoom {
		addNow(tree, oneShot(i))
	}
	for i := agedRoom/2 + 1; i < agedRoom; i++ {
		if tree.byName[oneShot(i)] == nil {
			t.Fatalf("the table lacks sender %d of %d", i, agedRoom)
		}
	}
	wantNewestJobs(t, tree, agedRoom/2)
}

func TestAMachinesHoleKeepsWaitingAmongOneShotSenders(t *testing.T) {
	tree := treeWithJobs('a', agedRetain, 1, 1, 1)
	for i := range agedRoom - 2 {
		addNow(tree, oneShot(i))
	}
	for id, want := range map[wire.Origin]bool{job(1): true, oneShot(0): false} {
		o := tree.byName[id]
		if got := tree.backfill.mayOutlast(o, &journal.Hole{High: 1, At: o.Published}); got != want {
			t.Errorf("the hole of %s may wait: %v", id, got)
		}
	}
}
