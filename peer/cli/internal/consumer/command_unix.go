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
	// gateScript holds a command back until the reader writes a line to descriptor 3. If the reader dies first, nothing runs.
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

// shell starts commands that cannot outlive the reader.
type shell struct{ guard guard }

func (s *shell) open() error { return s.guard.start() }
func (s *shell) close()      { s.guard.stop() }

// process is one attempt.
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
	err = startChild(cmd)
	_ = waiting.Close() // the child has its own
	if err == nil {
		err = s.guard.watch(cmd.Process.Pid)
	}
	if err != nil {
		_ = gate.Close() // so the shell ends, if it has begun
		_ = waitChild(cmd)
		return nil, err
	}
	return &process{cmd: cmd, gate: gate, guard: &s.guard, done: done}, nil
}

// group returns the attempt's process group ID, which a later run uses to find leftover processes.
func (p *process) group() int { return p.cmd.Process.Pid }

// release lets the command begin.
func (p *process) release() {
	_, _ = p.gate.WriteString("\n") // if the shell is gone, wait says so
}

// abandon ends a process that was not released.
func (p *process) abandon() {
	_ = p.gate.Close()
	_ = p.wait() // it fails, as it should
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
	case <-exited: // the shell usually ends at once, so its children get their own time to clean up
		if f.await(childrenFor) {
			return
		}
	case <-time.After(stopFor):
	}
	f.kill(childrenFor)
	<-exited
}

// maxFreezes limits the rounds in freeze. Without it, unstoppable processes that keep creating groups would cause an endless
// loop.
const maxFreezes = 16

// freeze suspends all processes of the family. A running process could move to a new group between the search and the next
// signal.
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

// kill kills the family, and reports whether all its processes ended within limit.
func (f *family) kill(limit time.Duration) bool {
	f.freeze()
	f.signal(syscall.SIGKILL)
	return f.await(limit)
}

// signal signals all groups, descendants first, because a suspended group gets SIGHUP when its parent ends.
func (f *family) signal(signal syscall.Signal) {
	for _, group := range slices.Backward(f.groups) {
		_ = syscall.Kill(-group, signal) // it may have ended just now
	}
}

// await reports whether all processes of the family ended within limit.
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

// endOrphan ends the command that a dead reader was running, and waits for it. That reader's guard has usually killed it
// already.
func endOrphan(ctx context.Context, id string, group int, log *slog.Logger) error {
	f := newFamily(group)
	if !runsFor(group, id) {
		// The process group ID may now belong to another program, so send no signal. Just give the guard time to act.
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

// endedByStopSignal reports whether the shell or its program was ended by a signal that also stops the reader.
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
		_ = raw.Control(func(fd uintptr) { // a failure shows in written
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
