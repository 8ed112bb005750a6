package transport

import (
	"errors"
	"slices"
	"syscall"
)

// These are Winsock's error numbers.
// They are needed because Windows sockets never return syscall.EADDRINUSE and the like, whose values Go only invents there.
const (
	winsockAccess    = syscall.Errno(10013) // WSAEACCES, for example for a port that Hyper-V has reserved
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
