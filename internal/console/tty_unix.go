//go:build unix

package console

import (
	"fmt"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"
)

// stopWithin is how long stopJob waits for its own signal to take effect. The system ignores it if the job's shell has ended.
const stopWithin = 2 * time.Second

// tty sets and restores the mode of a terminal.
type tty struct {
	fd    int
	saved *unix.Termios // saved is the mode to restore, or nil if we have not changed it.
}

func newTTY(in, _ *os.File) tty { return tty{fd: int(in.Fd())} }

func (t *tty) isCapable() bool { return true }

// isForeground reports whether the process may use the terminal. Job control applies only to a process's controlling terminal.
func (t *tty) isForeground() bool {
	owner, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP)
	return err != nil || owner == processGroup()
}

// set turns off the terminal's echo and line editor. Ctrl+Z becomes an ordinary key, so that the mode is restored before any
// process of the job stops. A signal handler would be too late under a parent such as `go run`.
func (t *tty) set() error {
	if t.saved == nil {
		saved, err := unix.IoctlGetTermios(t.fd, getMode)
		if err != nil {
			return fmt.Errorf("read the terminal's mode: %w", err)
		}
		t.saved = saved
	}
	mode := *t.saved
	mode.Lflag &^= unix.ECHO | unix.ICANON | unix.IEXTEN
	mode.Cc[unix.VMIN] = 1
	mode.Cc[unix.VTIME] = 0
	mode.Cc[unix.VSUSP] = noKey
	if err := unix.IoctlSetTermios(t.fd, setMode, &mode); err != nil {
		return fmt.Errorf("set the terminal's mode: %w", err)
	}
	return nil
}

func (t *tty) restore() {
	_ = unix.IoctlSetTermios(t.fd, setMode, t.saved) // it fails only if the terminal is gone
	t.saved = nil
}

func processGroup() int {
	group, _ := unix.Getpgid(0) // it cannot fail for the calling process
	return group
}

// canSuspend reports whether a shell could continue the job. There is none if the job leads its session, as under `docker run -it`.
func canSuspend() bool {
	session, err := unix.Getsid(0)
	return err == nil && session != processGroup()
}

// stopJob stops all processes of the job, and returns when they are continued.
func stopJob() {
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, unix.SIGCONT)
	defer signal.Stop(continued)
	_ = unix.Kill(0, unix.SIGTSTP) // a process may always signal itself
	select {
	case <-continued:
	case <-time.After(stopWithin):
	}
}

// watchSignals keeps the prompt and the mode right until the console is closed.
func (c *Console) watchSignals() {
	changes := make(chan os.Signal, 1)
	signal.Notify(changes, unix.SIGWINCH, unix.SIGCONT)
	quit := make(chan os.Signal, 1)
	signal.Notify(quit, unix.SIGQUIT)
	go func() {
		defer signal.Stop(changes)
		for {
			select {
			case <-changes:
				_ = c.takeTerminal() // A shell resets the mode of a job that was stopped. Read reports a broken terminal.
			case <-c.closed:
				return
			}
		}
	}()
	// This has its own goroutine, because the other one blocks while the terminal takes no output.
	go func() {
		select {
		case <-quit:
			c.Close()
			signal.Stop(quit)
			_ = unix.Kill(os.Getpid(), unix.SIGQUIT) // Go now prints its goroutines and exits, as without a console.
		case <-c.closed:
			signal.Stop(quit)
		}
	}()
}
