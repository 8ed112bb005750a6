// Package socket listens on and connects to Unix sockets in the file system. It sets a socket's group and mode before anyone
// can connect. It also replaces a stale socket that a killed process has left, and supports long paths.
package socket

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

const (
	// maxPath is the longest path that fits into a socket address on every system.
	maxPath = 103
	// dyingFor is how long a connection must stay open to prove that the listener is alive. The socket of a killed process
	// accepts connections until the kernel has finished ending the process.
	dyingFor = 100 * time.Millisecond
)

// ErrInUse is what Listen's error wraps if a running process listens on the path.
var ErrInUse = errors.New("a running program listens there")

// Access says which users other than the owner may connect to a socket.
type Access struct {
	Mode  fs.FileMode // connecting needs the permission to write
	Group *int        // nil is the group that a new file gets
}

// Listen listens on a path. Close removes the socket.
func Listen(path string, access Access) (net.Listener, error) {
	// Make the path absolute. Otherwise a leading @ would select an abstract socket, which has no
	// permissions.
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	// Two processes that find the same stale socket must not both replace it.
	defer lockFolder(filepath.Dir(path))()
	if err := removeStale(path); err != nil {
		return nil, err
	}
	l, err := bind(path, access)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	made, _ := os.Lstat(path) // if it is gone already, Close removes nothing
	return &listener{Listener: l, path: path, made: made}, nil
}

// Dial connects to the socket at a path.
func Dial(ctx context.Context, path string) (net.Conn, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	short, release, err := shorten(path)
	if err != nil {
		return nil, err
	}
	defer release()
	return new(net.Dialer).DialContext(ctx, "unix", short)
}

// Dead reports whether an error of Dial proves that nothing listens.
func Dead(err error) bool {
	return errors.Is(err, errRefused) || errors.Is(err, fs.ErrNotExist)
}

// RemoveDead removes a socket on which nothing listens.
func RemoveDead(path string) {
	defer lockFolder(filepath.Dir(path))()
	_ = removeStale(path) // on error, the socket is in use, or this user may not remove it
}

func removeStale(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("%s exists and is not a socket", path)
	}
	switch err := probe(path); {
	case Dead(err):
		// A process that was stopping during the probe has removed its socket itself.
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	case err == nil || errors.Is(err, syscall.EAGAIN):
		return fmt.Errorf("%s: %w", path, ErrInUse)
	default:
		return err
	}
}

// probe returns nil if a live process listens on the path. A process that was just killed may still
// accept a connection. So probe waits up to dyingFor for a first connection to be closed, and only
// a second connection decides.
func probe(path string) error {
	first, err := Dial(context.Background(), path)
	if err != nil {
		return err
	}
	_ = first.SetReadDeadline(time.Now().Add(dyingFor))
	_, _ = first.Read(make([]byte, 1))
	_ = first.Close()
	second, err := Dial(context.Background(), path)
	if err != nil {
		return err
	}
	return second.Close()
}

func errTooLong(path string) error {
	return fmt.Errorf("the path has %d bytes, and the limit for a socket is %d", len(path), maxPath)
}

type listener struct {
	net.Listener
	path   string
	made   fs.FileInfo
	remove sync.Once
}

// Addr returns the full path, even if the socket was bound through a shorter one.
func (l *listener) Addr() net.Addr { return &net.UnixAddr{Net: "unix", Name: l.path} }

// Close removes the socket, unless another one has taken its place.
func (l *listener) Close() error {
	l.remove.Do(func() {
		if now, err := os.Lstat(l.path); err == nil && os.SameFile(now, l.made) {
			_ = os.Remove(l.path) // if this fails, the next process replaces the socket
		}
	})
	return l.Listener.Close()
}
