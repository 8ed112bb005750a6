//go:build unix

package consumer

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// guardScript reads the process group of each command, and an empty line after its end. When its input ends, it kills the
// command that is running. It does so at once, since the next reader may be starting already. Where /proc is its own, it also
// follows the children: programs such as timeout leave their group.
const guardScript = `trap '' HUP INT QUIT TERM
end() { kill -STOP "$1"; for child in $(cat /proc/"$1"/task/*/children); do end "$child"; done; kill -9 "$1"; }
while read -r line; do group=$line; done
[ -n "$group" ] || exit 0
kill -STOP "-$group"
read -r self _ </proc/self/stat && [ "$self" = $$ ] && end "$group"
kill -9 "-$group"`

// guard is a process that kills the command when the reader dies, however that happens: the kernel then closes the pipe between
// them. It is a shell, so it takes little memory, and a signal for all processes of the reader's name spares it.
type guard struct {
	input *os.File      // nil while it does not run
	ended chan struct{} // closed when it has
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

// watch names the command that is about to begin. It replaces a guard that was killed.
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

// forget says that the command has ended.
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
