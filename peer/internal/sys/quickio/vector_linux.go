//go:build !race

package quickio

import (
	"errors"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// maxVectors is how many slices one writev accepts. Linux calls this limit IOV_MAX.
const maxVectors = 1024

// vectorWriter writes to a plain TCP connection with raw writev calls, which bypass Go's scheduler.
//
// An ordinary system call wakes the runtime's monitor thread (sysmon), which then polls every 20 µs
// for a millisecond or more. On a machine with no idle CPU, each poll preempts a peer that has work
// to do.
type vectorWriter struct {
	socket  syscall.RawConn
	attempt func(fd uintptr) bool // It is made once, so that a write allocates nothing.
	vectors []syscall.Iovec
	rest    net.Buffers // These slices have yet to be written.
	err     error
}

// WriterOf returns a function that writes all its slices to c, and waits for room in the socket if it must. The function may
// change the list of slices, and is for one goroutine at a time. WriterOf returns nil unless c is a plain TCP connection.
func WriterOf(c net.Conn) func(net.Buffers) error {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return nil
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	w := &vectorWriter{socket: socket}
	w.attempt = w.writeRest
	return w.writeAll
}

func (w *vectorWriter) writeAll(slices net.Buffers) error {
	w.rest = slices
	w.err = nil
	err := w.socket.Write(w.attempt)
	w.rest = nil
	if err != nil {
		return err
	}
	return os.NewSyscallError("writev", w.err)
}

// writeRest writes until nothing is left or the write fails. It returns false if the socket is full.
func (w *vectorWriter) writeRest(fd uintptr) bool {
	for w.discard(0); len(w.rest) > 0; {
		n, err := w.writeOnce(fd)
		switch {
		case err == nil:
			w.discard(n)
		case errors.Is(err, syscall.EAGAIN):
			return false
		case !errors.Is(err, syscall.EINTR):
			w.err = err
			return true
		}
	}
	return true
}

func (w *vectorWriter) writeOnce(fd uintptr) (int, error) {
	w.vectors = w.vectors[:0]
	for _, b := range w.rest[:min(len(w.rest), maxVectors)] {
		v := syscall.Iovec{Base: unsafe.SliceData(b)} //nolint:gosec // the kernel keeps to the length
		v.SetLen(len(b))
		w.vectors = append(w.vectors, v)
	}
	// Clear the iovecs after the call. Their pointers would otherwise keep evicted parts of the
	// message log from being garbage collected.
	defer clear(w.vectors)
	n, _, errno := syscall.RawSyscall(syscall.SYS_WRITEV, fd, uintptr(unsafe.Pointer(&w.vectors[0])), uintptr(len(w.vectors))) //nolint:gosec // as above
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// discard drops the first n bytes, which were written, from w.rest. It also drops any empty slices
// that are then at its front.
func (w *vectorWriter) discard(n int) {
	for len(w.rest) > 0 && len(w.rest[0]) <= n {
		n -= len(w.rest[0])
		w.rest = w.rest[1:]
	}
	if len(w.rest) > 0 {
		w.rest[0] = w.rest[0][n:]
	}
}
