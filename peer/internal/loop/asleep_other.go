//go:build !linux

package loop

import "time"

// asleep is 0, since other systems do not say how long the machine has slept.
func asleep() time.Duration { return 0 }
