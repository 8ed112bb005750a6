//go:build unix

package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// closedEvery is how often the output is looked at.
const closedEvery = 200 * time.Millisecond

// shellCommand runs in a process group of its own, so that a signal reaches all that it has started.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd
}

// killChildren ends what a stopped command has left behind, which would run beside its repetition. The shell usually ends at
// once, so its children get their own time to clean up.
func killChildren(cmd *exec.Cmd) {
	if cmd.Process == nil {
		return
	}
	group := -cmd.Process.Pid
	for end := time.Now().Add(flushFor); time.Now().Before(end); time.Sleep(lockEvery) {
		if syscall.Kill(group, 0) != nil {
			return
		}
	}
	_ = syscall.Kill(group, syscall.SIGKILL) // they may have ended just now
}

// whenClosed calls closed if the reader of a pipe, a socket or a terminal goes away before ctx ends.
func whenClosed(ctx context.Context, out io.Writer, closed func()) {
	file, ok := out.(*os.File)
	if !ok {
		return
	}
	raw, err := file.SyscallConn()
	for err == nil && sleep(ctx, closedEvery) == nil {
		err = raw.Control(func(fd uintptr) {
			// Without POLLOUT, macOS reports nothing.
			state := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
			if _, err := unix.Poll(state, 0); err == nil && state[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0 {
				closed()
			}
		})
	}
}

func isBrokenPipe(err error) bool { return errors.Is(err, syscall.EPIPE) }
