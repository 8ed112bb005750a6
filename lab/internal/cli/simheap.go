package cli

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
	if peers < pacedFrom {
		return func() {}
	}
	return pace(func(live int64) int { return growthWithin(int64(peers)*each, live) })
}

// growthOfScenario returns the percentage by which the heap of a scenario may grow. A long scenario
// keeps its spans and its deliveries to the end, and twice that would be hundreds of megabytes.
func growthOfScenario(live int64) int {
	const budget, least, usual = 200 << 20, 30, 100
	return min(max(growthWithin(budget, live), least), usual)
}

// pace lets the heap grow by the percentage that growthOf returns for its live size, until stop is called.
func pace(growthOf func(live int64) int) (stop func()) {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return func() {}
	}
	done := make(chan struct{})
	var pacer sync.WaitGroup
	pacer.Go(func() { keepPace(growthOf, done) })
	return func() {
		close(done)
		pacer.Wait()
	}
}

// keepPace adjusts the GC percentage until done is closed.
func keepPace(growthOf func(live int64) int, done <-chan struct{}) {
	growth := growthOf(0)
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
		if next := growthOf(int64(live[0].Value.Uint64())); next != growth {
			growth = next
			debug.SetGCPercent(growth)
		}
	}
}

// growthWithin returns the percentage by which the live heap may grow within the budget.
func growthWithin(budget, live int64) int {
	return int(min(max((budget-live)*100/max(live, 1), leastGrowth), mostGrowth))
}
