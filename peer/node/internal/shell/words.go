package shell

import (
	"fmt"
	"time"
)

// Days formats a duration. From 48 hours on, it uses whole days.
func Days(d time.Duration) string {
	if d < 48*time.Hour {
		return d.Round(time.Second).String()
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
}

// Direction returns "out" for a link that this peer dialled, and "in" for a link that it accepted.
func Direction(out bool) string {
	if out {
		return "out"
	}
	return "in"
}
