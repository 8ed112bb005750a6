package pipe

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Pollable returns a reader of the same bytes as in. If in is a pipe that this process may open
// again, a read blocks no thread, and only then is the result an *os.File.
// Closing the result leaves in open.
func Pollable(in io.Reader) io.ReadCloser {
	reader := io.NopCloser(in)
	file, ok := in.(*os.File)
	if !ok {
		return reader
	}
	raw, err := file.SyscallConn()
	if err != nil {
		return reader
	}
	_ = raw.Control(func(fd uintptr) { // If the file is closed, the first read reports that.
		if !isReadEnd(fd) {
			return
		}
		// Changing the mode of fd itself would affect all processes that share it.
		own, err := os.OpenFile(fmt.Sprint("/proc/self/fd/", fd), os.O_RDONLY|unix.O_NONBLOCK, 0)
		if err == nil {
			reader = own
		}
	})
	return reader
}

// isReadEnd reports whether fd is the read end of a pipe without a name. A named pipe is left
// alone, because opening it is visible to its writers.
func isReadEnd(fd uintptr) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(fd), &system) != nil || system.Type != unix.PIPEFS_MAGIC {
		return false
	}
	flags, err := unix.FcntlInt(fd, unix.F_GETFL, 0)
	return err == nil && flags&unix.O_ACCMODE == unix.O_RDONLY
}
