//go:build unix

package consumer

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

const (
	shellPath = "/bin/sh"
	// gateScript is a shell wrapper that runs the user's command only after this process has
	// written a line to descriptor 3. That gives this process time to record the attempt on disk.
	// If it dies before then, the command never runs.
	gateScript = `read -r _ <&3 && exec "$0" -c "$1" 3<&-`

	// childrenFor is how long the children of a stopped command may take to end, before they are killed.
	childrenFor = 2 * time.Second
	// childrenEvery is how often the reader checks whether child processes have ended.
	childrenEvery = 20 * time.Millisecond
)

// shellCommand returns a command that runs in its own process group, so that a signal reaches all its children.
func shellCommand(line string) *exec.Cmd {
	cmd := exec.Command(shellPath, "-c", gateScript, shellPath, line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// shell starts the --exec commands. Its guard, a watchdog process, kills a running command if this
// process dies.
type shell struct{ guard guard }

func (s *shell) open() error { return s.guard.start() }
func (s *shell) close()      { s.guard.stop() }

// process is one run of the --exec command for one message.
type process struct {
	cmd   *exec.Cmd
	gate  *os.File // writing a line to this pipe lets the command start
	guard *guard
	done  func() // cleans up after the process has ended
}

func (s *shell) start(cmd *exec.Cmd, done func()) (*process, error) {
	waiting, gate, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd.ExtraFiles = []*os.File{waiting}
	closeTerminal := detachTerminal(cmd)
	defer closeTerminal()
	err = startChild(cmd)
	_ = waiting.Close() // the child has its own copy of the descriptor
	if err == nil {
		err = s.guard.watch(cmd.Process.Pid)
	}
	if err != nil {
		_ = gate.Close() // a shell that has already started reads EOF and exits
		_ = waitChild(cmd)
		return nil, err
	}
	return &process{cmd: cmd, gate: gate, guard: &s.guard, done: done}, nil
}

// group returns the command's process group ID. It is saved to disk, so that the next `hearsay
// listen` can find leftover processes after a crash.
func (p *process) group() int { return p.cmd.Process.Pid }

// release lets the command start. Until then, its shell is blocked reading p.gate.
func (p *process) release() {
	_, _ = p.gate.WriteString("\n") // if the shell has died, wait reports that
}

// abandon ends the waiting shell without running the command. Call it instead of release.
func (p *process) abandon() {
	_ = p.gate.Close()
	_ = p.wait() // the shell exits with an error, as expected
}

func (p *process) wait() error { return waitChild(p.cmd) }

// close frees resources after the command has ended. Processes that the command left running are no longer supervised.
func (p *process) close() {
	p.guard.forget()
	_ = p.gate.Close()
	p.done()
}

func (p *process) stop(exited <-chan struct{}) {
	f := newFamily(p.group())
	f.freeze()
	f.signal(syscall.SIGTERM)
	f.signal(syscall.SIGCONT)
	select {
	// The shell usually exits immediately on SIGTERM. Give its children more time to clean up.
	case <-exited:
		if f.await(childrenFor) {
			return
		}
	case <-time.After(stopFor):
	}
	f.kill(childrenFor)
	<-exited
}

// maxFreezes limits how often freeze sends SIGSTOP and searches for new process groups. Without a
// limit, a process that we may not stop could keep creating groups, and freeze would never return.
const maxFreezes = 16

// freeze sends SIGSTOP to the command and all its descendants, and repeats that until no new
// process group appears. A process that kept running could move to a new group, and so escape the
// next signal.
func (f *family) freeze() {
	for range maxFreezes {
		f.signal(syscall.SIGSTOP)
		frozen := len(f.groups)
		f.search()
		if len(f.groups) == frozen {
			return
		}
	}
}

// kill kills the command and all its descendants, and reports whether they all ended within limit.
func (f *family) kill(limit time.Duration) bool {
	f.freeze()
	f.signal(syscall.SIGKILL)
	return f.await(limit)
}

// signal sends a signal to the process groups of the command and its descendants. The descendants
// come first, because the kernel sends SIGHUP to a stopped group when its parent exits.
func (f *family) signal(signal syscall.Signal) {
	for _, group := range slices.Backward(f.groups) {
		_ = syscall.Kill(-group, signal) // it may have ended just now
	}
}

// await waits until the command and all its descendants have ended, and reports whether they did so
// within limit.
func (f *family) await(limit time.Duration) bool {
	for end := time.Now().Add(limit); f.search(); time.Sleep(childrenEvery) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// anyExists reports whether one of the groups has a process. Zombies count too.
func anyExists(groups []int) bool {
	return slices.ContainsFunc(groups, func(group int) bool { return !errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) })
}

// endOrphan kills the command that an earlier `hearsay listen` was running when it died, and waits
// for it to end. group is that command's process group, and id is its message's ID. Usually the
// dead process's watchdog has already killed the command.
func endOrphan(ctx context.Context, id string, group int, log *slog.Logger) error {
	f := newFamily(group)
	if !runsFor(group, id) {
		// The process group ID may have been reused by another program, so send no signal. Only
		// wait briefly, in case the old watchdog process is still killing the command.
		f.await(childrenFor)
		return nil
	}
	for warned := false; ctx.Err() == nil; warned = true {
		if f.kill(stopFor) {
			return nil
		}
		if !warned {
			log.Warn("the command of the last run is still running and cannot be killed, so no other one starts; end its process group", "id", id, "group", group)
		}
	}
	return ctx.Err()
}

// endedByStopSignal reports whether the command died of SIGTERM, SIGINT or SIGHUP. A shell reports
// such a death of its child as the exit code 128 plus the signal's number.
func endedByStopSignal(result error) bool {
	exit, ok := errors.AsType[*exec.ExitError](result)
	if !ok {
		return false
	}
	signal := syscall.Signal(exit.ExitCode() - 128)
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		signal = status.Signal()
	}
	return signal == syscall.SIGTERM || signal == syscall.SIGINT || signal == syscall.SIGHUP
}

// filledPipe returns the reading end of a pipe that holds the payload, or nil if a pipe has no room for it.
func filledPipe(payload []byte) *os.File {
	out, in, err := os.Pipe()
	if err != nil {
		return nil
	}
	written := -1
	if raw, err := in.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // after a failure, written stays -1
			if syscall.SetNonblock(int(fd), true) == nil {
				written, _ = syscall.Write(int(fd), payload)
			}
		})
	}
	if in.Close() != nil || written != len(payload) {
		_ = out.Close()
		return nil
	}
	return out
}
