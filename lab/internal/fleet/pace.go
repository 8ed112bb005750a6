package fleet

// Pace is the speed of a fleet's clock relative to the wall clock.
type Pace struct {
	Paused bool    `json:"paused"`
	Speed  float64 `json:"speed"` // 1 is as fast as the wall clock, and 0.1 ten times slower
}

// Slowed reports whether time passes more slowly than on the wall clock, or not at all.
func (p Pace) Slowed() bool { return p.Paused || p.Speed < 1 }

// PaceOf returns a fleet's pace. The second result is false if the fleet cannot be paused or slowed down.
func PaceOf(f Fleet) (Pace, bool) {
	paced, ok := f.(interface{ Pace() Pace })
	if !ok || Virtual(f) {
		return Pace{Speed: 1}, false
	}
	return paced.Pace(), true
}
