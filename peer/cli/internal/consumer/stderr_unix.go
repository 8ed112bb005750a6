//go:build unix

package consumer

import (
	"io"
	"os/exec"
	"syscall"
	"time"
)

// maxPipeBytes is Linux's default limit on a pipe's capacity. Any bytes read beyond it were written after the command ended.
const maxPipeBytes = 1 << 20

// release forwards the output that remains in the pipe. It does not wait for the command's background processes.
func (t *stderrTap) release() {
	_ = t.pipe.SetReadDeadline(time.Now()) // a pipe takes a deadline
	<-t.copied
	_ = t.pipe.SetReadDeadline(time.Time{})
	if ended := t.drain(); ended {
		_ = t.pipe.Close() // it was only read
		return
	}
	t.handOver()
}

// drain reads what is in the pipe now, and reports whether no process can write more.
func (t *stderrTap) drain() (ended bool) {
	raw, err := t.pipe.SyscallConn()
	if err != nil {
		return true
	}
	buffer := make([]byte, 4096)
	for read := 0; read < maxPipeBytes; {
		var n int
		_ = raw.Control(func(fd uintptr) { n, err = syscall.Read(int(fd), buffer) }) // the pipe is open, and does not block
		if n <= 0 {
			return err == nil
		}
		_, _ = t.Write(buffer[:n]) // it never fails
		read += n
	}
	return false
}

// handOver gives the pipe to a cat process, which ends with the last writer. A server that the command has started may outlive the
// reader, and would die of SIGPIPE if only the reader had the pipe. On a machine without cat, the reader copies.
func (t *stderrTap) handOver() {
	cat := exec.Command("cat")
	cat.Stdin = t.pipe
	cat.Stdout = t.out
	cat.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl+C must not reach it
	if startChild(cat) == nil {
		_ = t.pipe.Close()                 // cat has its own
		go func() { _ = waitChild(cat) }() // only to collect it
		return
	}
	go func() {
		_, _ = io.Copy(t, t.pipe) // it ends with the last writer
		_ = t.pipe.Close()
	}()
}
