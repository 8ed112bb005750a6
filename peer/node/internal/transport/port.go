package transport

import (
	"errors"
	"slices"
	"syscall"
)

// Winsock has its own error numbers. On Windows, Go invents values for syscall.EADDRINUSE and syscall.EACCES, and no socket
// returns them.
const (
	winsockAccess    = syscall.Errno(10013) // WSAEACCES, as for the ranges that Hyper-V reserves
	winsockAddrInUse = syscall.Errno(10048) // WSAEADDRINUSE
	winsockRefused   = syscall.Errno(10061) // WSAECONNREFUSED
)

// PortTaken reports whether listening failed only because of the port, so that another port may work.
func PortTaken(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && slices.Contains([]syscall.Errno{syscall.EADDRINUSE, syscall.EACCES, winsockAddrInUse, winsockAccess}, errno)
}

// connectionRefused reports whether a host answered that nothing listens at the port.
func connectionRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, winsockRefused)
}
