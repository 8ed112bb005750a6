// Package socket listens on and connects to Unix sockets in the file system. It guards a socket by group and mode from its
// first instant, replaces one that a killed process has left, and copes with long paths.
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
	// maxPath is the longest path that the address of a socket holds on every system.
	maxPath = 103
	// dyingFor is how long a connection must stay open to count as a sign of life. The socket of a killed process
	// accepts connections until the kernel has ended it.
	dyingFor = 100 * time.Millisecond
)

// ErrInUse is what Listen's error wraps if a running process listens on the path.
var ErrInUse = errors.New("a running program listens there")

// Access says who may connect, beside the owner.
type Access struct {
	Mode  fs.FileMode // connecting needs the permission to write
	Group *int        // nil is the group that a new file gets
}

// Listen listens on a path. Close removes the socket.
func Listen(path string, access Access) (net.Listener, error) {
	path, err := filepath.Abs(path) // and so a leading @ is no abstract socket, which has no permissions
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
	_ = removeStale(path) // it is in use, or not ours to remove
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
		return os.Remove(path)
	case err == nil || errors.Is(err, syscall.EAGAIN):
		return fmt.Errorf("%s: %w", path, ErrInUse)
	default:
		return err
	}
}

// probe connects twice. The first connection waits for the end of a process that is dying.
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

// Addr has the whole path, also where the socket was bound by a shorter one.
func (l *listener) Addr() net.Addr { return &net.UnixAddr{Net: "unix", Name: l.path} }

// Close removes the socket, unless another one has taken its place.
func (l *listener) Close() error {
	l.remove.Do(func() {
		if now, err := os.Lstat(l.path); err == nil && os.SameFile(now, l.made) {
			_ = os.Remove(l.path) // the next process would replace it
		}
	})
	return l.Listener.Close()
}
