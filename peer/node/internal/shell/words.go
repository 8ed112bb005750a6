package shell

import (
	"fmt"
	"time"
)

// Days writes a long duration in days.
func Days(d time.Duration) string {
	if d < 48*time.Hour {
		return d.Round(time.Second).String()
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
}

// Direction is the word for a link that this peer has dialled, or the other.
func Direction(out bool) string {
	if out {
		return "out"
	}
	return "in"
}
