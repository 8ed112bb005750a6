//go:build unix

package iostreams

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// closedEvery is how often WhenClosed checks the output.
const closedEvery = 200 * time.Millisecond

// WhenClosed calls closed if the reader of a pipe, a socket or a terminal goes away before ctx ends.
func WhenClosed(ctx context.Context, out io.Writer, closed func()) {
	file, ok := out.(*os.File)
	if !ok {
		return
	}
	raw, err := file.SyscallConn()
	for err == nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(closedEvery):
		}
		err = raw.Control(func(fd uintptr) {
			// Without POLLOUT, macOS reports nothing.
			state := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
			if _, err := unix.Poll(state, 0); err == nil && state[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0 {
				closed()
			}
		})
	}
}

func IsBrokenPipe(err error) bool { return errors.Is(err, syscall.EPIPE) }
