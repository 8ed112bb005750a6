package journal

import (
	"slices"

	"hearsay/internal/core/segment"
)

// When a disk fails or hangs, memory fills with unsaved messages, and the oldest are evicted. After
// a restart, the peer would find them missing and fetch them from neighbors. To get the same result
// without a restart, the log opens holes for them immediately, as it does for damaged records.

// leaveUnsaved is called when a message that is not on disk is dropped from memory. It records the
// message as missing (a Hole), so that backfill fetches it again. It does nothing if the data
// folder would not retain the message anyway.
func (fs *fileStore) leaveUnsaved(o *Origin, e *Entry) {
	if e.Flags&Expired != 0 || fs.evidence.HasExpired(e.Published) || fs.date(e.Published) < fs.catalog.Horizon {
		return
	}
	if o.widenHole(e) {
		return
	}
	o.openHole(e.Seq-1, e.Seq, e.Published)
	if !slices.Contains(fs.holed, o) {
		fs.holed = append(fs.holed, o)
	}
}

// widenHole adds e to an adjacent missing range of o, and reports whether it did. It extends only a
// range that the disk has lost or never stored (Hole.Damage), and that backfill may still fill
// (Hole.Awaited).
func (o *Origin) widenHole(e *Entry) bool {
	below := o.below(e.Seq)
	above := o.below(e.Seq + 1)
	joinsBelow := below >= 0 && o.holes[below].awaitsDamage() && o.holes[below].High == e.Seq-1
	joinsAbove := above >= 0 && o.holes[above].awaitsDamage() && o.holes[above].Low == e.Seq
	switch {
	case joinsBelow && joinsAbove:
		o.holes[above].Low = o.holes[below].Low
		o.holes = slices.Delete(o.holes, below, below+1)
	case joinsBelow:
		h := &o.holes[below]
		h.High = e.Seq
		h.At = max(h.At, e.Published)
		h.next = Place{}
	case joinsAbove:
		o.holes[above].Low--
	default:
		return false
	}
	o.Changes++
	return true
}

func (h *Hole) awaitsDamage() bool { return h.Damage && h.Awaited }

// closeHoles shrinks the missing ranges with Hole.Damage set, if some of their messages are on disk
// after all. That happens if a message was still in the write queue when it was dropped from
// memory, or if a failed read succeeds later.
func (o *Origin) closeHoles() {
	mended := func(h Hole) bool { return h.Damage && o.stock.Count(h.Low+1, h.High) > 0 }
	if !slices.ContainsFunc(o.holes, mended) {
		return
	}
	var rest []Hole
	for _, h := range slices.Backward(o.holes) {
		if !mended(h) {
			rest = append(rest, h)
			continue
		}
		for first, last := range o.stock.Lacks(segment.Run{First: h.Low + 1, Last: h.High}) {
			piece := h
			piece.Low = first - 1
			piece.High = last
			if last < h.High {
				piece.next = Place{}
			}
			rest = append(rest, piece)
		}
	}
	slices.Reverse(rest)
	o.holes = rest
	o.Changes++
}
