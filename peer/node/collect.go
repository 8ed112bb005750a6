package node

import (
	"runtime"
	"runtime/metrics"

	"hearsay/peer/internal/memory"
	"hearsay/peer/internal/pages"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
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

// collector is the part of a node that keeps the log's memory small and fast. The loop owns its state.
type collector struct {
	shell       *shell.Shell
	folder      *folder.Folder // leaves garbage with each page that it reads
	retainBytes int            // the most of the log that memory may hold

	evictedThen uint64        // how much had left the log at the last request
	requests    chan struct{} // holds a token if a collection is due
	grower      pages.Grower  // asks for huge pages
	warnings    []Warning     // that a full log would not fit into memory
}

// newCollector warns if the log would not fit into memory. It comes before the log is restored.
func newCollector(sh *shell.Shell, f *folder.Folder, cfg *Config) *collector {
	c := &collector{shell: sh, folder: f, retainBytes: cfg.RetainBytes, requests: make(chan struct{}, 1)}
	c.warnings = cfg.memoryWarning(memory.Limit)
	for _, w := range c.warnings {
		sh.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	if cfg.HugePages {
		c.useHugePages()
	}
	return c
}

// noteEvicted asks for a collection if enough has left the log since the last.
func (c *collector) noteEvicted() {
	evicted := c.shell.Mesh.Log().Evicted() + c.folder.Pages()*pageGarbage
	if evicted-c.evictedThen < uint64(max(c.retainBytes/garbageShare, garbageMin)) {
		return
	}
	c.evictedThen = evicted
	select {
	case c.requests <- struct{}{}:
	default:
	}
}

// collect collects garbage when the loop asks for it.
func (c *collector) collect() {
	samples := []metrics.Sample{{Name: "/gc/scan/heap:bytes"}, {Name: "/gc/gogc:percent"}}
	for {
		select {
		case <-c.requests:
		case <-c.shell.Done():
			return
		}
		metrics.Read(samples)
		cheap := samples[0].Value.Uint64() <= uint64(max(c.retainBytes/scanShare, garbageMin))
		tuned := samples[1].Value.Uint64() != 100 // whoever sets GOGC decides
		if cheap && !tuned {
			runtime.GC()
		}
	}
}

// useHugePages spares a burst the page faults of a log that grows.
func (c *collector) useHugePages() {
	c.shell.Mesh.Log().OnBurst(func(buf []byte) { c.grower.Prepare(c.shell.Now(), buf) })
}
