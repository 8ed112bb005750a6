package consumer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// shellCommand hands the line to cmd.exe as it is, since that has its own rules for quotes.
func shellCommand(line string) *exec.Cmd {
	cmd := exec.Command("cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /v:on /s /c "` + line + `"`}
	return cmd
}

// shell starts commands that cannot outlive the reader. Each is in a job, which Windows ends with the reader's handle.
type shell struct{}

func (*shell) open() error { return nil }
func (*shell) close()      {}

// process is one attempt.
type process struct {
	cmd  *exec.Cmd
	job  windows.Handle
	err  error  // why it has not begun
	done func() // for after the end
}

func (*shell) start(cmd *exec.Cmd, done func()) (*process, error) {
	if cmd.Err != nil {
		return nil, cmd.Err
	}
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("create a job for the command: %w", err)
	}
	if err := limitJob(job, windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE); err != nil {
		return nil, errors.Join(err, windows.CloseHandle(job))
	}
	return &process{cmd: cmd, job: job, done: done}, nil
}

func limitJob(job windows.Handle, flags uint32) error {
	limits := new(windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION)
	limits.BasicLimitInformation.LimitFlags = flags
	// The call takes the address as a number, so the limits must not be on a stack, which may move.
	var pin runtime.Pinner
	pin.Pin(limits)
	defer pin.Unpin()
	_, err := windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(limits)), uint32(unsafe.Sizeof(*limits)))
	return err
}

// group is of no use to a later run, since the job ends with the reader.
func (*process) group() int { return 0 }

// release begins the command.
func (p *process) release() {
	p.err = startChild(p.cmd)
	if p.err != nil {
		return
	}
	// Either fails only if the command has ended already.
	handle, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, uint32(p.cmd.Process.Pid))
	if err == nil {
		_ = windows.AssignProcessToJobObject(p.job, handle)
		_ = windows.CloseHandle(handle)
	}
}

// abandon has nothing to do: the process begins with its release.
func (*process) abandon() {}

func (p *process) wait() error {
	if p.err != nil {
		return p.err
	}
	return waitChild(p.cmd)
}

// close is for after the end. What the command has left running is its own affair from then on.
func (p *process) close() {
	_ = limitJob(p.job, 0)
	_ = windows.CloseHandle(p.job)
	p.done()
}

func (p *process) stop(exited <-chan struct{}) {
	_ = windows.TerminateJobObject(p.job, 1) // it may have ended just now
	if p.err == nil {
		_ = p.cmd.Process.Kill()
	}
	<-exited
}

func endOrphan(context.Context, string, int, *slog.Logger) error { return nil }

// endedByStopSignal reports whether Ctrl+C has ended the command. It reaches every process of the console.
func endedByStopSignal(result error) bool {
	exit, ok := errors.AsType[*exec.ExitError](result)
	return ok && uint32(exit.ExitCode()) == uint32(windows.STATUS_CONTROL_C_EXIT)
}

// filledPipe is never possible: a write that finds no room would block.
func filledPipe([]byte) *os.File { return nil }
