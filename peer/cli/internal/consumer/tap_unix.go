//go:build unix

package consumer

import (
	"bytes"
	"errors"
	"io"
	"os/exec"
	"syscall"
	"time"
)

// maxPipeBytes is the most that a pipe can hold on Linux by default. drain stops after that many
// bytes, because any further output must come from a background process of the finished command.
const maxPipeBytes = 1 << 20

// filterFor is how long an answer waits for a process that still has the command's output open.
// A filter such as the tee of `exec > >(tee log)` ends in that time, and a background job does not.
const filterFor = 100 * time.Millisecond

// release forwards the output that remains in the pipe. It does not wait for the command's background processes.
func (t *tap) release() {
	if ended := t.catchUp(); ended {
		_ = t.pipe.Close() // it was only read
		return
	}
	t.handOver()
}

// finishAnswer is like finish, for output that becomes a reply. What a background job prints after
// the command has exited goes to rest.
func (t *tap) finishAnswer(rest io.Writer) {
	_ = t.input.Close() // a pipe has nothing to flush
	var late bytes.Buffer
	ended := t.catchUp()
	if !ended {
		_ = t.pipe.SetReadDeadline(time.Now().Add(filterFor))
		_, err := io.CopyN(&late, t.pipe, maxPipeBytes)
		ended = errors.Is(err, io.EOF)
	}
	if !ended {
		t.redirect(rest)
	}
	_, _ = late.WriteTo(t) // it never fails
	t.release()
}

// catchUp ends the copying goroutine, and forwards what is in the pipe now. It reports whether no
// process can write more.
func (t *tap) catchUp() (ended bool) {
	_ = t.pipe.SetReadDeadline(time.Now()) // interrupts the copying goroutine; pipes support deadlines
	<-t.copied
	_ = t.pipe.SetReadDeadline(time.Time{})
	return t.drain()
}

// drain reads what is in the pipe now, and reports whether no process can write more.
func (t *tap) drain() (ended bool) {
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

// handOver starts a cat process that forwards the rest of the pipe, until all writers have closed
// it. The command may have started a daemon that still writes to this pipe. If this process were
// the pipe's only reader, the daemon would die of SIGPIPE once this process exits. If cat cannot be
// started, a goroutine forwards the output instead.
func (t *tap) handOver() {
	cat := exec.Command("cat")
	cat.Stdin = t.pipe
	cat.Stdout = t.out
	cat.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a separate process group, so that Ctrl+C does not kill cat
	if startChild(cat) == nil {
		_ = t.pipe.Close()                 // cat has its own copy of the descriptor
		go func() { _ = waitChild(cat) }() // reap cat when it exits
		return
	}
	go func() {
		_, _ = io.Copy(t, t.pipe) // ends when all writers have closed the pipe
		_ = t.pipe.Close()
	}()
}
