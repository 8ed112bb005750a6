package main

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// Go lets a heap grow to twice what is in use. That would double the memory of a large simulation, whose peers stay while little
// garbage is made. So such a run has a budget, and collects garbage the more often the nearer it comes to that.
const (
	// pacedFrom is from how many peers on a run has a budget.
	pacedFrom = 5000
	// pacedPeerBytes is the budget for a peer without its messages. Measured with 100,000 peers.
	pacedPeerBytes = 50 << 10
	// leastGrowth and mostGrowth bound by how many percent the heap grows between two collections. With less, a run that outgrows
	// its budget would do little but collect.
	leastGrowth = 12
	mostGrowth  = 400
	// paceEvery is how often the heap is looked at. A run takes longer to use up the least growth.
	paceEvery = 100 * time.Millisecond
)

// paceHeap keeps the heap near a budget until stop is called. It leaves a small run alone, and one whose user has told Go's
// collector what to do.
func paceHeap(peers int, each int64) (stop func()) {
	if peers < pacedFrom || os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	done := make(chan struct{})
	var pacer sync.WaitGroup
	pacer.Go(func() { keepWithin(int64(peers)*each, done) })
	return func() {
		close(done)
		pacer.Wait()
	}
}

// keepWithin has each collection come when the budget is used up, until done is closed.
func keepWithin(budget int64, done <-chan struct{}) {
	growth := mostGrowth
	before := debug.SetGCPercent(growth)
	defer debug.SetGCPercent(before)
	tick := time.NewTicker(paceEvery)
	defer tick.Stop()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for {
		select {
		case <-done:
			return
		case <-tick.C:
		}
		metrics.Read(live)
		if next := growthWithin(budget, int64(live[0].Value.Uint64())); next != growth {
			growth = next
			debug.SetGCPercent(growth)
		}
	}
}

// growthWithin is by how many percent so many live bytes may grow.
func growthWithin(budget, live int64) int {
	return int(min(max((budget-live)*100/max(live, 1), leastGrowth), mostGrowth))
}
