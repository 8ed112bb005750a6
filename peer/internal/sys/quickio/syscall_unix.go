//go:build unix && (!linux || race)

package quickio

import "syscall"

// These variants use package syscall's ordinary functions. The race detector needs them to know
// that a write to a socket happens before the matching read.

func readSocket(fd uintptr, b []byte) (int, error)  { return syscall.Read(int(fd), b) }
func writeSocket(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
