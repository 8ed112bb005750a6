package bootid

import (
	"hash/fnv"
	"time"

	"golang.org/x/sys/unix"
)

// Uptime returns a number that identifies this boot, and the time since it, which includes suspensions.
// No change of the wall clock affects that time. The number is 0 if either is unknown.
func Uptime() (boot uint64, uptime time.Duration) {
	id := Read()
	var now unix.Timespec
	if id == "" || unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) != nil {
		return 0, 0
	}
	hash := fnv.New64a()
	hash.Write([]byte(id))
	return hash.Sum64(), time.Duration(now.Nano())
}
