package journal

import (
	"slices"

	"hearsay/internal/segment"
)

// When a disk fails or hangs, memory fills with messages that no file has, and the oldest leave it. A restart would find those
// missing, and fetch them. So they become holes at once, as damaged records do.

// leaveUnsaved is called for a message that leaves memory, and that the files lack. It is awaited again if they would keep it.
func (fs *fileStore) leaveUnsaved(o *Origin, e *Entry) {
	if e.Flags&Late != 0 || fs.evidence.HasExpired(e.Published) || fs.date(e.Published) < fs.catalog.Horizon {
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

// widenHole adds a message to the holes of damage next to it, and reports whether there are any.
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

// closeHoles takes what the files have out of the holes of damage. A message may have been on its way to the disk when it left
// memory, and a disk may give again what it has refused.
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
