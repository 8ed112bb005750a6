//go:build !race

package quickio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"time"
)

// connect returns both ends of a TCP connection on loopback. The near end's small buffer makes large writes partial.
func connect(t *testing.T) (near, far net.Conn) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { _ = listener.Close() }()
	near, err = net.Dial("tcp", listener.Addr().String())
	must(t, err)
	t.Cleanup(func() { _ = near.Close() })
	far, err = listener.Accept()
	must(t, err)
	t.Cleanup(func() { _ = far.Close() })
	must(t, near.(*net.TCPConn).SetWriteBuffer(128<<10))
	return near, far
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAllSlicesArriveInOrder(t *testing.T) {
	near, far := connect(t)
	random := rand.NewChaCha8([32]byte{})
	var want []byte
	var writes []net.Buffers
	for _, sizes := range [][]int{{}, {0}, {1}, {0, 5, 0}, {3 << 20, 0, 7, 1 << 20}, make([]int, 3*maxVectors)} {
		var slices net.Buffers
		for i, size := range sizes {
			if len(sizes) > maxVectors {
				size = i % 100
			}
			b := make([]byte, size)
			_, _ = random.Read(b) // it never fails
			want = append(want, b...)
			slices = append(slices, b)
		}
		writes = append(writes, slices)
	}
	failed := make(chan error, 1)
	go func() {
		writeAll := WriterOf(near)
		var err error
		for _, slices := range writes {
			err = errors.Join(err, writeAll(slices))
		}
		failed <- errors.Join(err, near.Close())
	}()
	got, err := io.ReadAll(far)
	must(t, err)
	must(t, <-failed)
	if !bytes.Equal(got, want) {
		t.Errorf("the %d bytes that arrived differ from the %d that were written", len(got), len(want))
	}
}

func TestAWriteToAFullSocketEndsAtTheDeadline(t *testing.T) {
	near, _ := connect(t)
	must(t, near.SetWriteDeadline(time.Now().Add(20*time.Millisecond)))
	if err := WriterOf(near)(net.Buffers{make([]byte, 64<<20)}); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestAWriteToAClosedConnectionFails(t *testing.T) {
	near, far := connect(t)
	must(t, far.Close())
	var failure *os.SyscallError
	if err := WriterOf(near)(net.Buffers{make([]byte, 64<<20)}); !errors.As(err, &failure) {
		t.Errorf("got %v", err)
	}
}
