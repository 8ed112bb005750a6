// Package bootid identifies the running kernel. Containers have their own host names and no machine ID, but those on one
// machine share a kernel, and therefore a clock.
package bootid

import (
	"os"
	"strings"
)

// Read returns the kernel's boot ID. It returns "" on systems other than Linux.
func Read() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// Clock returns a name that is the same for all processes that share this one's wall clock. Without a boot ID it is the host's
// name. It is empty if that is unknown too.
func Clock() string {
	if id := Read(); id != "" {
		return id
	}
	name, _ := os.Hostname() // The name is empty after an error.
	return name
}
