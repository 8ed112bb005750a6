package node

import (
	"runtime"
	"runtime/metrics"

	"hearsay/peer/internal/pages"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
)

// Messages that leave the log are garbage, since readers and writers may still hold them. Go collects garbage when there is as
// much of it as of live memory, so a full log would take twice its size. But a log has few pointers, and to collect takes a few
// milliseconds. So with Config.HugePages the node asks for that sooner, unless the program around it has much memory of its own.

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

// heap is the part of a node that keeps the log's memory small and fast. The loop owns its state.
type heap struct {
	shell       *shell.Shell
	folder      *folder.Folder // leaves garbage with each page that it reads
	retainBytes int            // the most of the log that memory may hold

	evictedAtRequest uint64        // how much had left the log at the last request
	requests         chan struct{} // holds a token if a collection is due; nil without Config.HugePages
	grower           pages.Grower  // asks for huge pages
	warnings         []Warning     // that a full log would not fit into memory
}

// newHeap warns if the log would not fit into memory. It comes before the log is restored.
func newHeap(sh *shell.Shell, f *folder.Folder, cfg *Config) *heap {
	h := &heap{shell: sh, folder: f, retainBytes: cfg.RetainBytes}
	h.warnings = cfg.memoryWarning(memoryLimit)
	for _, w := range h.warnings {
		sh.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	if cfg.HugePages {
		h.useHugePages()
		h.requests = make(chan struct{}, 1)
	}
	return h
}

// noteEvicted asks for a collection if enough has left the log since the last.
func (h *heap) noteEvicted() {
	if h.requests == nil {
		return
	}
	evicted := h.shell.Mesh.Log().Evicted() + h.folder.Pages()*pageGarbage
	if evicted-h.evictedAtRequest < uint64(max(h.retainBytes/garbageShare, garbageMin)) {
		return
	}
	h.evictedAtRequest = evicted
	select {
	case h.requests <- struct{}{}:
	default:
	}
}

// start runs the goroutine that collects garbage, if the node may.
func (h *heap) start() {
	if h.requests != nil {
		h.shell.Go(h.collect)
	}
}

// collect collects garbage when the loop asks for it.
func (h *heap) collect() {
	samples := []metrics.Sample{{Name: "/gc/scan/heap:bytes"}, {Name: "/gc/gogc:percent"}}
	for {
		select {
		case <-h.requests:
		case <-h.shell.Done():
			return
		}
		metrics.Read(samples)
		cheap := samples[0].Value.Uint64() <= uint64(max(h.retainBytes/scanShare, garbageMin))
		tuned := samples[1].Value.Uint64() != 100 // whoever sets GOGC decides
		if cheap && !tuned {
			runtime.GC()
		}
	}
}

// useHugePages spares a burst the page faults of a log that grows.
func (h *heap) useHugePages() {
	h.shell.Mesh.Log().OnBurst(func(buf []byte) { h.grower.Prepare(h.shell.Now(), buf) })
}
