//go:build !race

package quickio

import (
	"syscall"
	"unsafe"
)

// These functions use raw system calls, which bypass Go's scheduler. That is safe because the
// sockets of package net are non-blocking. An ordinary system call would wake the runtime's monitor
// thread (sysmon), which costs a mostly idle peer more CPU time than the message itself.

func readSocket(fd uintptr, b []byte) (int, error)  { return onSocket(syscall.SYS_READ, fd, b) }
func writeSocket(fd uintptr, b []byte) (int, error) { return onSocket(syscall.SYS_WRITE, fd, b) }

func onSocket(call, fd uintptr, b []byte) (int, error) {
	n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))) //nolint:gosec // the kernel keeps to the length
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
