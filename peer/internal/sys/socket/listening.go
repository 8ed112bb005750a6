package socket

import (
	"os"
	"strings"
)

// IsListening reports whether the kernel lists a socket that is bound to an absolute path. Unlike
// Dial, it needs no permission to use the socket. It knows only the sockets of this process's
// network namespace, and none on systems other than Linux.
func IsListening(path string) bool {
	table, _ := os.ReadFile("/proc/net/unix") // A missing table lists nothing.
	return strings.Contains(string(table), " "+path+"\n")
}
