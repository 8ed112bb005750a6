//go:build !linux

package bootid

import "time"

// Uptime returns zeros, because only Linux has a boot ID.
func Uptime() (boot uint64, uptime time.Duration) { return 0, 0 }
