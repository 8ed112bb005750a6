//go:build unix

package transport

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/sys/quickio"
)

// socketPair returns the two ends of a TCP connection on loopback.
func socketPair(t *testing.T) (near, far *net.TCPConn) {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	addr, _ := listener.Addr().(*net.TCPAddr) // it is one
	if near, err = net.DialTCP("tcp", nil, addr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = near.Close() })
	if far, err = listener.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = far.Close() })
	return near, far
}

func TestASocketSaysWhyItHasEnded(t *testing.T) {
	endings := map[wire.Reason]func(near, far *net.TCPConn) error{
		wire.ReasonEOF:     func(_, far *net.TCPConn) error { return far.Close() },
		wire.ReasonReset:   func(_, far *net.TCPConn) error { return errors.Join(far.SetLinger(0), far.Close()) },
		wire.ReasonTimeout: func(near, _ *net.TCPConn) error { return near.SetReadDeadline(time.Now()) },
	}
	for want, end := range endings {
		near, far := socketPair(t)
		from := quickio.ReaderOf(near)
		if _, err := far.Write([]byte("PING")); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, len("PING"))
		if _, err := io.ReadFull(from, got); err != nil || string(got) != "PING" {
			t.Fatalf("read %q, %v", got, err)
		}
		if err := end(near, far); err != nil {
			t.Fatal(err)
		}
		if n, err := from.Read(got); n != 0 || err == nil || endOf(err) != want {
			t.Errorf("read %d bytes and %v, want the end %s", n, err, want)
		}
	}
}
