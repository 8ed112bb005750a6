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
	// childrenEvery is how often they are looked for meanwhile.
	childrenEvery = 20 * time.Millisecond
)

// shellCommand runs in a process group of its own, so that a signal reaches all that it has started.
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
	gate  *os.File // a line lets the command begin
	guard *guard
	done  func() // for after the end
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

// group names the processes of the attempt for a later run.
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

// close is for after the end. What the command has left running is its own affair from then on.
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

// maxFreezes bounds the search for groups, among processes that may not be stopped and keep making new ones.
const maxFreezes = 16

// freeze stops all of a family. A process that ran on could move to a new group between the search and the next signal.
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

// kill reports whether the family has ended in time.
func (f *family) kill(limit time.Duration) bool {
	f.freeze()
	f.signal(syscall.SIGKILL)
	return f.await(limit)
}

// signal begins with the descendants: a stopped group whose parent ends would get SIGHUP.
func (f *family) signal(signal syscall.Signal) {
	for _, group := range slices.Backward(f.groups) {
		_ = syscall.Kill(-group, signal) // it may have ended just now
	}
}

// await reports whether the family has ended in time.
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

// endOrphan returns when the command that a dead reader was running has ended. Its guard has usually seen to that.
func endOrphan(ctx context.Context, id string, group int, log *slog.Logger) error {
	f := newFamily(group)
	if !runsFor(group, id) {
		// Nothing shows that the number has not gone to another program, so it gets no signal. The guard may need a moment.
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

// endedByStopSignal reports whether a signal that also ends the reader has ended the shell, or the program that it ran.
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
		_ = raw.Control(func(fd uintptr) { // the count tells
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
