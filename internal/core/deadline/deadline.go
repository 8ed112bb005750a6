// Package deadline combines the deadlines of state machines, in which the zero time means never.
package deadline

import "time"

// Earlier returns the earlier of two deadlines. It returns the zero time only if both are zero.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
