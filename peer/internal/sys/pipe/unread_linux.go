package pipe

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Unread returns how many bytes wait in the pipe to which out writes, and whether its last reader
// has gone. ok is false if out is no pipe.
func Unread(out io.Writer) (size int, closed, ok bool) {
	file, isFile := out.(*os.File)
	if !isFile {
		return 0, false, false
	}
	raw, err := file.SyscallConn()
	if err != nil {
		return 0, false, false
	}
	_ = raw.Control(func(fd uintptr) { // If the file is closed, ok stays false.
		var info unix.Stat_t
		if unix.Fstat(int(fd), &info) != nil || info.Mode&unix.S_IFMT != unix.S_IFIFO {
			return
		}
		state := []unix.PollFd{{Fd: int32(fd)}}
		_, err := unix.Poll(state, 0)
		closed = err == nil && state[0].Revents&unix.POLLERR != 0
		waiting, err := unix.IoctlGetUint32(int(fd), unix.TIOCINQ) // This is FIONREAD.
		size = int(waiting)
		ok = err == nil
	})
	return size, closed, ok
}

// IsFull reports whether a write to the pipe out would have to wait for its reader.
func IsFull(out io.Writer) (full bool) {
	file, isFile := out.(*os.File)
	if !isFile {
		return false
	}
	if raw, err := file.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // A closed file is not full.
			ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
			full = err == nil && ready == 0
		})
	}
	return full
}
