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

// shellCommand passes the line to cmd.exe unchanged, because cmd.exe has its own quoting rules.
func shellCommand(line string) *exec.Cmd {
	cmd := exec.Command("cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /v:on /s /c "` + line + `"`}
	return cmd
}

// shell starts commands that cannot outlive the reader. Each command is in a job object, which Windows terminates when the
// reader's handle is closed.
type shell struct{}

func (*shell) open() error { return nil }
func (*shell) close()      {}

// process is one run of the --exec command for one message.
type process struct {
	cmd  *exec.Cmd
	job  *job.Job
	err  error  // why the command could not be started
	done func() // cleans up after the process has ended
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

// group returns 0, because Windows has no process groups to clean up after a crash. It kills the
// job object's processes when this process ends.
func (*process) group() int { return 0 }

// release begins the command.
func (p *process) release() {
	p.err = startChild(p.cmd)
	if p.err != nil {
		return
	}
	_ = p.job.Add(p.cmd.Process) // it fails only if the command has ended already
}

// abandon does nothing, because the process is only started by release.
func (*process) abandon() {}

func (p *process) wait() error {
	if p.err != nil {
		return p.err
	}
	return waitChild(p.cmd)
}

// close frees resources after the command has ended. Processes that the command left running are no longer supervised.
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

// filledPipe always returns nil on Windows, because a write to a full pipe would block.
func filledPipe([]byte) *os.File { return nil }
