package timing

import "time"

// Correction records how wrong a peer's estimate of its last downtime has turned out to be.
type Correction struct {
	clocks []Clock       // the clock readings that were restored at startup
	longer time.Duration // how far the wall clock was set forward in this run; the downtime was that much longer than estimated
}

// Restored records a clock reading that was restored at startup, and so depends on the estimate.
func (c *Correction) Restored(clock Clock) { c.clocks = append(c.clocks, clock) }

// Lengthen records how far the wall clock has been set forward since the peer started. It reports whether that is further than
// was known.
func (c *Correction) Lengthen(by time.Duration) (isNews bool) {
	isNews = by > c.longer
	c.longer = max(c.longer, by)
	return isNews
}

// Longer returns the amount by which the downtime was underestimated.
func (c *Correction) Longer() time.Duration { return c.longer }

// Apply returns the clock in the form to save. If the clock was restored at startup, its reading is advanced by the amount by
// which the downtime was underestimated.
func (c *Correction) Apply(clock Clock) Clock {
	if i := indexOfClock(c.clocks, clock.ID); i >= 0 {
		clock.Zero = min(clock.Zero, c.clocks[i].Zero-c.longer)
	}
	return clock
}
