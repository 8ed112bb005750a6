package diskimage

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// guardScript waits for the end of its input. Thawing fails if the disk is not frozen. The unmount is lazy, since a process
// that is being killed may still hold a file.
const guardScript = `trap '' HUP INT TERM PIPE
read -r _
mountpoint -q "$1" || exit 0
fsfreeze --unfreeze "$1" 2>/dev/null
umount --lazy "$1"`

// A guard is a process that thaws and unmounts a disk when the test releases it or dies. A test's own cleanup does not run
// after an interrupt or a timeout, and not even SIGKILL ends a process that writes to a frozen disk.
type guard struct {
	cmd    *exec.Cmd
	hold   *os.File // the writing end of the guard's input
	stderr bytes.Buffer
}

func startGuard(root string) (*guard, error) {
	input, hold, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer func() { _ = input.Close() }()
	g := &guard{cmd: exec.Command("sh", "-c", guardScript, "guard", root), hold: hold}
	g.cmd.Stdin = input
	g.cmd.Stderr = &g.stderr
	// A signal to the test's process group must not reach it.
	g.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := g.cmd.Start(); err != nil {
		return nil, errors.Join(err, hold.Close())
	}
	return g, nil
}

// run runs a program that holds the guard too. Otherwise it could mount or freeze the disk after the guard has cleaned up.
func (g *guard) run(program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.ExtraFiles = []*os.File{g.hold}
	return run(cmd)
}

// release returns when the disk is unmounted.
func (g *guard) release() error {
	if err := errors.Join(g.hold.Close(), g.cmd.Wait()); err != nil {
		return fmt.Errorf("unmount: %w: %s", err, &g.stderr)
	}
	return nil
}
