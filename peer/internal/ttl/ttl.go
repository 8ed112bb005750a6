// Package ttl is a time to live as flags, queries and JSON have it.
package ttl

import (
	"fmt"
	"time"

	"hearsay/peer/wire"
)

// Check refuses a time to live that a user has given, and that no message can have. Unlike in a Post, zero is one.
func Check(d time.Duration) error {
	if d < time.Millisecond || d > wire.MaxTTL {
		return fmt.Errorf("the time to live is %v, and its limits are 1ms and %dd; leave it out for a message that does not expire", d, wire.MaxTTL/(24*time.Hour))
	}
	return nil
}

// Millis is what is left of a time to live, as JSON has it. It is at least 1, since 0 would read as none.
func Millis(left time.Duration) int64 { return max(left.Milliseconds(), 1) }
