package main

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// By default, Go lets the heap grow to twice the live data. That would double the memory of a large simulation, whose peers
// are long-lived and create little garbage. So a large run has a memory budget, and collects garbage more often as it nears
// the budget.
const (
	// pacedFrom is the minimum number of peers for which a run has a memory budget.
	pacedFrom = 5000
	// pacedPeerBytes is the budget for a peer without its messages. Measured with 100,000 peers.
	pacedPeerBytes = 50 << 10
	// leastGrowth and mostGrowth limit the heap's growth between two collections, in percent. Below leastGrowth, a run that
	// exceeds its budget would spend nearly all its time collecting.
	leastGrowth = 12
	mostGrowth  = 400
	// paceEvery is how often the heap size is checked. A run takes longer than this to grow by leastGrowth.
	paceEvery = 100 * time.Millisecond
)

// paceHeap keeps the heap near a budget until stop is called. It does nothing for a small run, or if GOGC or GOMEMLIMIT is
// set.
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

// keepWithin adjusts the GC percentage so that each collection starts when the heap reaches the budget. It returns when done
// is closed.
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

// growthWithin returns the percentage by which the live heap may grow within the budget.
func growthWithin(budget, live int64) int {
	return int(min(max((budget-live)*100/max(live, 1), leastGrowth), mostGrowth))
}
