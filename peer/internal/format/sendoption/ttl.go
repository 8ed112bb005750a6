package sendoption

import (
	"fmt"
	"time"

	"hearsay/internal/core/wire"
)

// CheckTTL returns an error if a time to live that a user has given is out of range. Zero is an error here, although a Post allows
// it.
func CheckTTL(d time.Duration) error {
	if d < time.Millisecond || d > wire.MaxTTL {
		return fmt.Errorf("the time to live is %v, and its limits are 1ms and %dd; leave it out for a message that does not expire", d, wire.MaxTTL/(24*time.Hour))
	}
	return nil
}

// TTLMillis converts a remaining time to live to milliseconds, for JSON. The result is at least 1, because 0 would mean no expiry.
func TTLMillis(left time.Duration) int64 { return max(left.Milliseconds(), 1) }
