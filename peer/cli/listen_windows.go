package cli

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"syscall"
)

// errNoData is ERROR_NO_DATA, which a write to a closed pipe gives, and for which package syscall has no name.
const errNoData = syscall.Errno(232)

// shellCommand hands the line to cmd.exe as it is, since that has its own rules for quotes.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /v:on /s /c "` + line + `"`}
	return cmd
}

// killChildren has nothing to do: Ctrl+C reaches every process of the console.
func killChildren(*exec.Cmd) {}

// whenClosed cannot tell here. The next write does.
func whenClosed(context.Context, io.Writer, func()) {}

func isBrokenPipe(err error) bool {
	return errors.Is(err, syscall.ERROR_BROKEN_PIPE) || errors.Is(err, errNoData)
}
