package nodefleet

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/windows"

	"hearsay/internal/job"
	"hearsay/lab/internal/fleet"
)

// On Windows, a job object replaces the keeper process. It contains the node and all its descendants, and ends with the lab.

const (
	// workingShare is the CPU usage, as a fraction of one core, from which a node counts as busy. An idle node that
	// only runs timers uses less.
	workingShare = 0.02
	// killWithin is how long killed processes are waited for. Only one that hangs in a driver takes more than an instant.
	killWithin = 5 * time.Second
)

// Main does nothing on Windows, where a job object replaces the supervisor process that Unix needs.
func Main() {}

func supported() error { return nil }

// kept is the lab's handle on a node process, and on the Windows job object that contains the node and its descendants.
type kept struct {
	pipes
	shell *os.Process

	mu       sync.Mutex // guards the fields below
	job      *job.Job   // nil once the node has ended
	paused   job.Suspension
	lookedAt time.Time     // the last call of working
	used     time.Duration // the CPU time used up to lookedAt
}

func spawn(command, variable string) (k *kept, err error) {
	system, err := windows.GetSystemDirectory()
	if err != nil {
		return nil, err
	}
	var ours, theirs pipes
	var errIn, errOut, errLog error
	theirs.stdin, ours.stdin, errIn = os.Pipe()
	ours.stdout, theirs.stdout, errOut = os.Pipe()
	ours.stderr, theirs.stderr, errLog = os.Pipe()
	defer func() {
		theirs.close()
		if err != nil {
			ours.close()
		}
	}()
	if err := errors.Join(errIn, errOut, errLog); err != nil {
		return nil, err
	}
	k = &kept{pipes: ours, lookedAt: time.Now()}
	if k.job, err = job.New(); err != nil {
		return nil, err
	}
	// With /s, cmd.exe removes the outer quotes and takes the rest as it is.
	line := `cmd.exe /d /s /c "` + withBackslashes(command) + `"`
	env := (&exec.Cmd{Env: append(os.Environ(), variable)}).Environ() // This drops an inherited value of the variable.
	if k.shell, err = k.job.Start(filepath.Join(system, "cmd.exe"), line, env, theirs.stdin, theirs.stdout, theirs.stderr); err != nil {
		k.job.Close()
		return nil, err
	}
	return k, nil
}

// withBackslashes converts the slashes in a command's program path, because cmd.exe reads the /mynode in ./mynode as an
// option.
func withBackslashes(command string) string {
	program, _, _ := strings.Cut(command, " ")
	if _, err := exec.LookPath(program); err != nil {
		return command
	}
	return filepath.FromSlash(program) + command[len(program):]
}

// wait waits until the node and all its descendants have ended, and returns the node's exit status.
func (k *kept) wait() string {
	state, err := k.shell.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.job.Kill()
	for began := time.Now(); time.Since(began) < killWithin; time.Sleep(time.Millisecond) {
		if usage, err := k.job.Usage(); err != nil || usage.Running == 0 {
			break
		}
	}
	k.paused.Resume() // only to release its handles
	k.job.Close()
	k.job = nil
	if err != nil {
		return err.Error()
	}
	return state.String()
}

// working reports whether the node has computed since the last call.
func (k *kept) working() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.job == nil {
		return false
	}
	usage, err := k.job.Usage()
	if err != nil {
		return true // Assume that the node is busy. The timeout startWithin still ends the wait.
	}
	share := (usage.CPU - k.used).Seconds() / time.Since(k.lookedAt).Seconds()
	k.used = usage.CPU
	k.lookedAt = time.Now()
	return share >= workingShare
}

// release kills the node.
func (k *kept) release() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.job != nil {
		k.job.Kill()
	}
}

func (k *kept) signal(fault fleet.FaultKind) (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case k.job == nil:
	case fault == fleet.Stop:
		// Windows has no SIGTERM, so close the node's input instead. Ctrl+Break is no substitute, because it makes a
		// JVM print a thread dump to standard output, among the node's messages.
		closeAll(k.stdin)
	case fault == fleet.Resume:
		k.paused.Resume()
	case fault == fleet.Pause && len(k.paused) == 0:
		k.paused, err = k.job.Suspend()
	}
	return err
}
