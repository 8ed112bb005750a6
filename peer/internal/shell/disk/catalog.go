package disk

import (
	"slices"

	"hearsay/internal/core/segment"
)

// Catalog returns the current list of the messages on disk.
func (w *Writer) Catalog() *segment.Catalog { return w.catalog.Load() }

// Recheck asks the writer goroutine to rescan the segment file that contains x. Call it when a read
// of x has found damaged data.
func (w *Writer) Recheck(x *segment.Extent) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.suspects, x) {
		w.suspects = append(w.suspects, x)
	}
	w.signal()
}

// Allow makes the saver's size limit follow the free space on the disk. Call it before Run.
func (w *Writer) Allow(a *Allowance) {
	w.allowance = a
	w.followRoom()
}

func (w *Writer) followRoom() {
	if w.allowance != nil {
		w.saver.SetLimit(w.allowance.Limit(w.saver.Status().Bytes, w.saver.Weight()))
	}
}

// passCatalog publishes the saver's catalog to the event loop, and reports whether the catalog has changed.
func (w *Writer) passCatalog() bool {
	c := w.saver.Catalog()
	if w.catalog.Swap(c) == c {
		return false
	}
	w.followRoom()
	return true
}
