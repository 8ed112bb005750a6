package machine

import (
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Resident is the most memory that the process ever had from the system.
func Resident() int64 {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return RuntimeBytes()
	}
	return int64(u.Maxrss) << 10
}

// limitedMemory is what of the available memory this process may take, in a container (control groups, version 2).
func limitedMemory(available int64) int64 {
	const group = "/sys/fs/cgroup/"
	most, err := readNumber(group + "memory.max")
	if err != nil {
		return available // no limit, which is the word max, or no such file
	}
	used, err := readNumber(group + "memory.current")
	if err != nil {
		return available
	}
	return min(available, max(0, most-used))
}

func readNumber(file string) (int64, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
}

// LargePages has the kernel back the next n bytes of the heap with pages of 2 MiB, where it is left to us to ask for them
// (transparent_hugepage is madvise). What an event touches of a mesh of thousands lies in as many pages as it has
// pieces, and to find each page takes as long as to fetch what is there: a fifth of a run's time, measured with 10,000
// peers. Go's runtime does not ask. So the heap grows once by n bytes that nobody touches, and what comes later takes
// their place. An error is a kernel without large pages, which does as well, and more slowly.
func LargePages(n int64) {
	room := make([]byte, n+largePage)
	from := (reflect.ValueOf(room).Pointer() + largePage - 1) &^ (largePage - 1)
	unix.Syscall(unix.SYS_MADVISE, from, uintptr(n), unix.MADV_HUGEPAGE)
	runtime.KeepAlive(room)
	room = nil
	runtime.GC() // so that the room is there for others
}

const largePage = 2 << 20
