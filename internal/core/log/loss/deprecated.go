package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
)

// Company is the result of journal.Log.Company. It keeps the methods of release 0.6.0, and
// remembers no neighbor.
//
// Deprecated: Package roll knows which peers are missing.
type Company struct{}

// Present has no effect.
func (*Company) Present(names []uint64, enough bool) {}

// Goodbye has no effect.
func (*Company) Goodbye(name uint64) {}

// Misses is always false.
func (*Company) Misses() bool { return false }

// MissedFrom always returns a time that is later than any real time.
func (*Company) MissedFrom() time.Duration { return timing.Never }

// Overdue is always false.
func (*Company) Overdue() bool { return false }
