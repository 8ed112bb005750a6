package cli

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/role"
)

func TestALabAnswersInTheBackgroundAndEditsLinesAfterFg(t *testing.T) {
	nightly.Long(t)
	screen, terminal := openTerminal(t)
	press := func(keys string) {
		_, err := screen.WriteString(keys)
		noError(t, err)
	}
	path, asRole, err := role.Program(asLab)
	noError(t, err)
	const script = `set -m; "$0" --engine sim & read -r line; fg`
	sh := exec.CommandContext(t.Context(), "sh", "-c", script, path)
	sh.Env = append(os.Environ(), asRole)
	sh.Stdin = terminal
	sh.Stdout = terminal
	sh.Stderr = terminal
	sh.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	noError(t, sh.Start())
	defer command(t, "down") // After a failure, the job would outlive its shell.
	s := &shell{t: t, again: make(chan struct{})}
	go func() { _, _ = io.Copy(s, screen) }() // It ends with an error when the terminal closes.

	s.wait("Send your own message with")
	want(t, "send hi", "all 5")
	press("\r")
	s.wait("\x1b[?7l> ")
	press(strings.Repeat("x", 2*wire.MaxBody) + "\r") // The lab refuses this line, and reads on.
	press("helo\x1b[Dl\r")
	s.wait(`"hello" from`)
	press("\x03")
	noError(t, sh.Wait())
	mode, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
	noError(t, err)
	if mode.Lflag&unix.ECHO == 0 {
		t.Error("the lab has not restored the terminal")
	}
}
