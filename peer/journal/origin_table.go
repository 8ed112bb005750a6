package journal

import "hearsay/peer/internal/values"

// originTable is the origins that a log knows. Each has a slot, by which entries and cursors refer to it.
//
// Invariant: a slot is used again, but a serial is not. So no message of a forgotten origin counts as one of its successor.
type originTable struct {
	slots       []*Origin          // by Origin.Slot; nil where one was forgotten
	free        []int              // the slots that forgotten origins have left
	met         uint32             // how many origins there have been, which is the last serial
	byPublisher map[uint64]*Origin // the origins that have a slot, by their Publisher
}

// add gives an origin a serial and a slot.
func (t *originTable) add(o *Origin) {
	t.met++
	o.serial = t.met
	t.byPublisher[o.publisher] = o
	if n := len(t.free); n > 0 {
		o.Slot = t.free[n-1]
		t.free = t.free[:n-1]
		t.slots[o.Slot] = o
		return
	}
	o.Slot = len(t.slots)
	t.slots = append(t.slots, o)
}

// remove frees the slot of an origin.
func (t *originTable) remove(o *Origin) {
	delete(t.byPublisher, o.publisher)
	t.slots[o.Slot] = nil
	t.free = append(t.free, o.Slot)
}

// of is the origin of a message, or nil if it was forgotten.
func (t *originTable) of(e *Entry) *Origin {
	if o := t.slots[e.Slot]; o != nil && o.serial == e.serial {
		return o
	}
	return nil
}

// all yields every origin that has a slot.
func (t *originTable) all(yield func(*Origin) bool) {
	for _, o := range t.slots {
		if o != nil && !yield(o) {
			return
		}
	}
}

// serves reports whether the messages of an origin are still given to other peers.
func (t *originTable) serves(c values.Carrier) bool {
	if c.Serial == 0 {
		return false
	}
	o := t.slots[c.Slot]
	return o != nil && o.serial == c.Serial
}

// allowSavedSplits raises the limit of all origins, since some peer has a disk.
func (t *originTable) allowSavedSplits() {
	for o := range t.all {
		o.roomy = true
	}
}
