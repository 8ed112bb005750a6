package node

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"strings"
)

// memoryLimit returns the smallest of the machine's memory, the process's cgroup limits, and GOMEMLIMIT. The first two are
// available only on Linux.
func memoryLimit() int64 { return min(memoryLimitIn(os.DirFS("/")), debug.SetMemoryLimit(-1)) }

func memoryLimitIn(root fs.FS) int64 {
	least := int64(math.MaxInt64)
	read := func(name, format string, unit int64) {
		text, _ := fs.ReadFile(root, name) // most of these files do not exist
		var count int64
		if _, err := fmt.Sscanf(string(text), format, &count); err == nil && count > 0 {
			least = min(least, count*unit)
		}
	}
	read("proc/meminfo", "MemTotal: %d", 1<<10)
	read("sys/fs/cgroup/memory/memory.limit_in_bytes", "%d", 1)
	read("sys/fs/cgroup/memory.max", "%d", 1)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	_, group, _ := strings.Cut(string(groups), "0::")
	for group = path.Clean("/" + strings.TrimSpace(group)); group != "/"; group = path.Dir(group) {
		read("sys/fs/cgroup"+group+"/memory.max", "%d", 1)
	}
	return least
}
