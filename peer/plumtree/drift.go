package plumtree

import "time"

const (
	// driftShare of the time between two CLOCKs may be drift. chrony slews a clock by up to a twelfth, so two clocks that
	// it slews in opposite directions differ by 18 %.
	driftShare = 4
	// leastDrift is twice the rate by which ntpd corrects a clock at most. Jitter hides so little, so it is always assumed.
	leastDrift = 0.001
	// driftMemory is how far back the measurement looks: long against jitter, and short against a slew.
	driftMemory = 8 * time.Second
)

// drift measures how fast our clock gains on that of a link's far side. The zero value has measured nothing.
type drift struct {
	gained  time.Duration
	watched time.Duration // by the far side's clock
}

// add notes that our clock has gained so much between two CLOCKs that were not stalled.
func (d *drift) add(gain, elapsed time.Duration) {
	if d.watched > driftMemory {
		d.gained /= 2
		d.watched /= 2
	}
	d.gained += gain
	d.watched += elapsed
}

// over is how much our clock gains in a time. In doubt it is more, which makes messages younger.
func (d *drift) over(elapsed time.Duration) time.Duration {
	rate := float64(d.gained) / float64(max(d.watched, 1))
	return time.Duration(min(max(rate, leastDrift), 1.0/driftShare) * float64(elapsed))
}
