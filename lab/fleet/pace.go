package fleet

// Pace is how a fleet's time passes against the wall clock.
type Pace struct {
	Paused bool    `json:"paused"`
	Speed  float64 `json:"speed"` // 1 is as fast as the wall clock, and 0.1 ten times slower
}

// Slowed reports whether time passes more slowly than on the wall clock, or not at all.
func (p Pace) Slowed() bool { return p.Paused || p.Speed < 1 }

// PaceOf returns how a fleet's time passes. False says that it cannot be paused or slowed down.
func PaceOf(f Fleet) (Pace, bool) {
	paced, ok := f.(interface{ Pace() Pace })
	if !ok || Virtual(f) {
		return Pace{Speed: 1}, false
	}
	return paced.Pace(), true
}
