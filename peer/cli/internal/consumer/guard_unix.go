//go:build unix

package consumer

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// guardScript reads a process group ID when a command starts, and an empty line when the command ends. At end of input it
// kills the running command immediately, because the next reader may already be starting. If /proc belongs to its PID
// namespace, it also kills the command's descendants, because programs such as timeout leave their process group.
const guardScript = `trap '' HUP INT QUIT TERM
end() { kill -STOP "$1"; for child in $(cat /proc/"$1"/task/*/children); do end "$child"; done; kill -9 "$1"; }
while read -r line; do group=$line; done
[ -n "$group" ] || exit 0
kill -STOP "-$group"
read -r self _ </proc/self/stat && [ "$self" = $$ ] && end "$group"
kill -9 "-$group"`

// guard is a watchdog process that kills the command when the reader dies for any reason. It notices the death because the
// kernel closes the pipe between them. The guard is a shell, so it uses little memory and survives a kill by the reader's
// process name.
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
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the reader's group may be killed as a whole
	err = startChild(cmd)
	_ = out.Close() // the child has its own
	if err != nil {
		_ = in.Close()
		return fmt.Errorf("--exec needs %s; in a container, copy this program into an image that has a shell: %w", shellPath, err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = waitChild(cmd) // if it was killed, the next watch finds out
	}()
	g.input = in
	g.ended = ended
	return nil
}

// watch sends the process group of the next command to the guard. It restarts the guard if the guard was killed.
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
	_, _ = fmt.Fprintln(g.input) // a guard that is gone kills nothing
}

func (g *guard) stop() {
	if g.input != nil {
		_ = g.input.Close()
		g.input = nil
		<-g.ended
	}
}
