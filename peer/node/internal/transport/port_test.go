package transport

import (
	"net"
	"os"
	"syscall"
	"testing"
)

func TestPortTaken(t *testing.T) {
	const winsockNotAvailable = 10049
	for errno, want := range map[syscall.Errno]bool{syscall.EADDRINUSE: true, 10048: true, 10013: true, syscall.EADDRNOTAVAIL: false, winsockNotAvailable: false} {
		err := &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", errno)}
		if got := PortTaken(err); got != want {
			t.Errorf("error %d: %v, want %v", errno, got, want)
		}
	}
}

func TestARefusedDialIsToldFromSilence(t *testing.T) {
	const winsockTimedOut = 10060
	for errno, want := range map[syscall.Errno]bool{syscall.ECONNREFUSED: true, 10061: true, winsockTimedOut: false} {
		err := &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", errno)}
		if got := connectionRefused(err); got != want {
			t.Errorf("error %d: %v, want %v", errno, got, want)
		}
	}
}
