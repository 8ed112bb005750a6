package disk

import (
	"slices"

	"hearsay/internal/segment"
)

// Catalog is what the files have now.
func (w *Writer) Catalog() *segment.Catalog { return w.catalog.Load() }

// Recheck has the saver read a segment again.
func (w *Writer) Recheck(x *segment.Extent) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.suspects, x) {
		w.suspects = append(w.suspects, x)
	}
	w.signal()
}

// Allow has the saver's limit follow the room on the disk. It is called before Run.
func (w *Writer) Allow(a *Allowance) {
	w.allowance = a
	w.followRoom()
}

func (w *Writer) followRoom() {
	if w.allowance != nil {
		segment.SetLimit(w.saver, w.allowance.Limit(w.saver.Status().Bytes, segment.Weight(w.saver)))
	}
}

// passCatalog makes the saver's catalog the loop's, and reports whether it is new.
func (w *Writer) passCatalog() bool {
	c := segment.CatalogOf(w.saver)
	if w.catalog.Swap(c) == c {
		return false
	}
	w.followRoom()
	return true
}
