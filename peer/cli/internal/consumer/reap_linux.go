package consumer

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// children lists the processes for which this package waits. ReapOrphans must not consume their exit status.
var children = struct {
	sync.Mutex
	awaited map[int]bool
}{awaited: map[int]bool{}}

func startChild(cmd *exec.Cmd) error {
	children.Lock()
	defer children.Unlock()
	err := cmd.Start()
	if err == nil {
		children.awaited[cmd.Process.Pid] = true
	}
	return err
}

func waitChild(cmd *exec.Cmd) error {
	err := cmd.Wait()
	if cmd.Process != nil {
		children.Lock()
		defer children.Unlock()
		delete(children.awaited, cmd.Process.Pid)
	}
	return err
}

// ReapOrphans reaps orphaned processes until ctx ends, as a container's first process must. Otherwise they would remain as
// zombies until no new process could start. If this process is not PID 1, ReapOrphans returns immediately.
func ReapOrphans(ctx context.Context) {
	if os.Getpid() != 1 {
		return
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGCHLD)
	defer signal.Stop(ended)
	for {
		for !reapEnded() {
			if sleep(ctx, childrenEvery) != nil {
				return
			}
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return
		}
	}
}

// reapEnded reaps the orphans that have exited. It reports false if it must be retried, because the next exited child is one
// that waitChild will collect.
func reapEnded() bool {
	children.Lock()
	defer children.Unlock()
	for pid := peekEnded(); pid > 0; pid = peekEnded() {
		if children.awaited[pid] {
			return false
		}
		if reaped, _ := syscall.Wait4(pid, nil, syscall.WNOHANG, nil); reaped != pid {
			return false
		}
	}
	return true
}

// peekEnded returns the PID of a child process that has exited, or 0 if there is none. It does not
// reap the child.
func peekEnded() int {
	// This is siginfo_t, whose si_pid has no name in unix.Siginfo.
	var info struct {
		_   [3]int32
		_   [0]uintptr // the union is aligned as a pointer is
		pid int32
		_   [unsafe.Sizeof(unix.Siginfo{})]byte
	}
	if unix.Waitid(unix.P_ALL, 0, (*unix.Siginfo)(unsafe.Pointer(&info)), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) != nil {
		return 0
	}
	return int(info.pid)
}
