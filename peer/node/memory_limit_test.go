package node

import (
	"testing"
	"testing/fstest"
)

func TestTheLeastLimitOfMemoryCounts(t *testing.T) {
	root := fstest.MapFS{
		"proc/meminfo":     {Data: []byte("MemTotal:        1024 kB\nMemFree: 1 kB\n")},
		"proc/self/cgroup": {Data: []byte("0::/system.slice/hearsay.service\n")},
		"sys/fs/cgroup/system.slice/hearsay.service/memory.max": {Data: []byte("max\n")},
	}
	if got := memoryLimitIn(root); got != 1<<20 {
		t.Errorf("the machine has %d", got)
	}
	root["sys/fs/cgroup/system.slice/memory.max"] = &fstest.MapFile{Data: []byte("4096\n")}
	if got := memoryLimitIn(root); got != 4096 {
		t.Errorf("the slice has %d", got)
	}
}
