package diskimage

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// guardScript waits for the end of its input, and then thaws and unmounts the disk. It ignores an error from thawing, which
// fails if the disk is not frozen. The unmount is lazy, because a process that is being killed may still have a file open.
const guardScript = `trap '' HUP INT TERM PIPE
read -r _
mountpoint -q "$1" || exit 0
fsfreeze --unfreeze "$1" 2>/dev/null
umount --lazy "$1"`

// A guard is a process that thaws and unmounts a disk when the test releases it or dies. It is needed because a test's own
// cleanup does not run after an interrupt or a timeout. If the disk stayed frozen, not even SIGKILL could end a process that
// writes to it.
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
	// Start a new session, so that a signal to the test's process group does not reach the guard.
	g.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := g.cmd.Start(); err != nil {
		return nil, errors.Join(err, hold.Close())
	}
	return g, nil
}

// run runs a program, such as mount, that inherits the writing end of the guard's input. The guard
// cleans up only when all writers have closed that pipe, so it waits for the program. Otherwise the
// program could mount or freeze the disk after the cleanup.
func (g *guard) run(program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.ExtraFiles = []*os.File{g.hold}
	return run(cmd)
}

// release tells the guard to clean up, and waits until the disk is unmounted.
func (g *guard) release() error {
	if err := errors.Join(g.hold.Close(), g.cmd.Wait()); err != nil {
		return fmt.Errorf("unmount: %w: %s", err, &g.stderr)
	}
	return nil
}
