package plumtree

import "time"

const (
	// driftShare limits what we accept as clock drift: at most 1/driftShare of the time between two
	// CLOCK frames. chrony slews a clock by up to a twelfth, so two clocks that it slews in
	// opposite directions differ in rate by 18 %.
	driftShare = 4
	// leastDrift is the drift rate that we always assume, because jitter would hide such a small
	// drift. It is twice ntpd's maximum correction rate.
	leastDrift = 0.001
	// driftMemory is the length of the measurement window. It is long compared with jitter, and
	// short compared with a clock slew.
	driftMemory = 8 * time.Second
)

// drift measures how much faster our clock runs than a neighbor's clock. The zero value has no
// measurements.
type drift struct {
	gained  time.Duration
	watched time.Duration // watched is the length of the measurement, on the neighbor's clock.
}

// add records that our clock gained gain during elapsed, between two CLOCK frames that were not
// delayed.
func (d *drift) add(gain, elapsed time.Duration) {
	if d.watched > driftMemory {
		d.gained /= 2
		d.watched /= 2
	}
	d.gained += gain
	d.watched += elapsed
}

// over estimates how far our clock runs ahead of the neighbor's during elapsed. It errs on the high
// side, so that the neighbor's messages seem too new rather than too old.
func (d *drift) over(elapsed time.Duration) time.Duration {
	rate := float64(d.gained) / float64(max(d.watched, 1))
	return time.Duration(min(max(rate, leastDrift), 1.0/driftShare) * float64(elapsed))
}
