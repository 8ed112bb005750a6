package loss

import (
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
)

// Floors holds the floors of a position (position.Fields.Floors), by publisher or bundle.
type Floors map[uint64]uint64

// FloorsOf indexes the floors of a position.
func FloorsOf(list []position.Mark) Floors {
	if len(list) == 0 {
		return nil
	}
	floors := make(Floors, len(list))
	for _, m := range list {
		floors[m.Publisher] = m.Seq
	}
	return floors
}

// Of returns a publisher's floor, or 0. It is also 0 if the floor is in a bundle that is missing.
func (f Floors) Of(publisher uint64, bundles *bundle.Dictionary) uint64 {
	if f == nil {
		return 0
	}
	bundled, _ := bundles.Highest(publisher, func(id uint64) bool { return f[id] == position.CitationSeq })
	return max(f[publisher], bundled)
}

// Floor returns the publisher's last message that the first peer of a resumed reader had when that
// reader began. It returns 0 if the reader's position does not say.
func (c *Cursor) Floor(publisher uint64) uint64 {
	if c.resumed == nil {
		return 0
	}
	return c.resumed.floors.Of(publisher, c.resumed.cited.bundles)
}

// ClocksDisagreeOn reports whether a date is before a resumed reader's start by this peer's wall
// clock, and after it only by the mesh clock. For example, a machine without a clock battery was off
// for an hour. Its neighbors move the start back by that hour, but the dates in its folder stay.
func (c *Cursor) ClocksDisagreeOn(published time.Duration) bool {
	move := c.Move()
	movedBack := move.Jumped - move.Shift
	return !move.Reset && movedBack >= timing.MinJump && published < c.Since+movedBack
}
