//go:build !linux

package loop

import "time"

// asleep returns 0, because other systems do not report how long the machine has been suspended.
func asleep() time.Duration { return 0 }
