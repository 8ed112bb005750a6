package node

import (
	"runtime"
	"runtime/metrics"
)

// Messages that leave the log are garbage, since readers and writers may still hold them. Go collects garbage when there is as
// much of it as of live memory, so a full log would take twice its size. But a log has few pointers, and to collect takes a few
// milliseconds. So the node asks for that sooner, unless the program around it has much memory of its own.

const (
	// garbageShare of the log's limit may be evicted between two collections, and garbageMin at least. With half
	// as much, collecting took a quarter of the CPU time of a burst.
	garbageShare = 10
	garbageMin   = 16 << 20
	// pageGarbage is about what a page of the files leaves behind.
	pageGarbage = 384 << 10
	// scanShare of the log's limit is the most memory with pointers that a program may have, for a collection to be cheap.
	scanShare = 8
)

// collector asks for garbage collections.
type collector struct {
	evictedThen uint64 // how much had left the log at the last request; of the loop alone
	requests    chan struct{}
	warnings    []Warning // that a full log would not fit into memory
}

// noteEvicted asks for a collection if enough has left the log since the last.
func (n *Node) noteEvicted() {
	c := &n.collector
	evicted := n.shell.Mesh.Log().Evicted() + n.folder.Pages()*pageGarbage
	if evicted-c.evictedThen < uint64(max(n.cfg.RetainBytes/garbageShare, garbageMin)) {
		return
	}
	c.evictedThen = evicted
	select {
	case c.requests <- struct{}{}:
	default:
	}
}

// collect collects garbage when the loop asks for it.
func (n *Node) collect() {
	samples := []metrics.Sample{{Name: "/gc/scan/heap:bytes"}, {Name: "/gc/gogc:percent"}}
	for {
		select {
		case <-n.collector.requests:
		case <-n.shell.Done():
			return
		}
		metrics.Read(samples)
		cheap := samples[0].Value.Uint64() <= uint64(max(n.cfg.RetainBytes/scanShare, garbageMin))
		tuned := samples[1].Value.Uint64() != 100 // whoever sets GOGC decides
		if cheap && !tuned {
			runtime.GC()
		}
	}
}

// useHugePages spares a burst the page faults of a log that grows.
func (n *Node) useHugePages() {
	n.shell.Mesh.Log().OnBurst(func(buf []byte) { n.grower.Prepare(n.shell.Now(), buf) })
}
