//go:build unix

package consumer

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// guardScript is the watchdog that kills a running --exec command if `hearsay listen` dies. Its
// input has a process group ID when a command starts, and an empty line when the command ends.
//
// End of input means that `hearsay listen` has died. The script then kills the group with no grace
// period, because a replacement may already be starting. If /proc belongs to its PID namespace, it
// also kills the command's descendants, because programs such as timeout(1) leave their process
// group.
const guardScript = `trap '' HUP INT QUIT TERM
end() { kill -STOP "$1"; for child in $(cat /proc/"$1"/task/*/children); do end "$child"; done; kill -9 "$1"; }
while read -r line; do group=$line; done
[ -n "$group" ] || exit 0
kill -STOP "-$group"
read -r self _ </proc/self/stat && [ "$self" = $$ ] && end "$group"
kill -9 "-$group"`

// guard is a watchdog process that kills the running command when `hearsay listen` dies for any
// reason. It notices the death because the kernel closes the pipe between them. The guard is a
// shell, so it uses little memory, and killing all processes named hearsay does not kill it.
type guard struct {
	input *os.File      // nil while the guard is not running
	ended chan struct{} // closed when the guard has exited
}

func (g *guard) start() error {
	out, in, err := os.Pipe()
	if err != nil {
		return err
	}
	cmd := exec.Command(shellPath, "-c", guardScript)
	cmd.Stdin = out
	cmd.Dir = "/"
	cmd.Env = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	// Use a separate process group, so that the guard survives if this process's whole group is
	// killed.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err = startChild(cmd)
	_ = out.Close() // the child has its own copy of the descriptor
	if err != nil {
		_ = in.Close()
		return fmt.Errorf("--exec needs %s; in a container, copy this program into an image that has a shell: %w", shellPath, err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = waitChild(cmd) // if the guard was killed, the next call of watch restarts it
	}()
	g.input = in
	g.ended = ended
	return nil
}

// watch sends the process group of the next command to the guard. It starts the guard if that is not running.
func (g *guard) watch(group int) error {
	if _, err := fmt.Fprintln(g.input, group); err == nil {
		return nil
	}
	g.stop()
	if err := g.start(); err != nil {
		return err
	}
	_, err := fmt.Fprintln(g.input, group)
	return err
}

// forget notifies the guard that the command has ended.
func (g *guard) forget() {
	_, _ = fmt.Fprintln(g.input) // an error means that the guard has died, so it cannot kill anything
}

func (g *guard) stop() {
	if g.input != nil {
		_ = g.input.Close()
		g.input = nil
		<-g.ended
	}
}
