package consumer

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"

	"hearsay/internal/job"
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
	job  *job.Job
	err  error  // why it has not begun
	done func() // for after the end
}

func (*shell) start(cmd *exec.Cmd, done func()) (*process, error) {
	if cmd.Err != nil {
		return nil, cmd.Err
	}
	j, err := job.New()
	if err != nil {
		return nil, err
	}
	return &process{cmd: cmd, job: j, done: done}, nil
}

// group is of no use to a later run, since the job ends with the reader.
func (*process) group() int { return 0 }

// release begins the command.
func (p *process) release() {
	p.err = startChild(p.cmd)
	if p.err != nil {
		return
	}
	_ = p.job.Add(p.cmd.Process) // it fails only if the command has ended already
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
	p.job.Abandon()
	p.done()
}

func (p *process) stop(exited <-chan struct{}) {
	p.job.Kill()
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
