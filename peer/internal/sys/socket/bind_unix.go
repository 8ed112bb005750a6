//go:build unix

package socket

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

const (
	errRefused = syscall.ECONNREFUSED
	// lockFor limits the wait for a folder's lock. In a folder that all users share, any user could hold the lock forever.
	lockFor = 2 * time.Second
	// backlog is the listen backlog. The system reduces it to its own limit.
	backlog = 4096
)

// bind sets the socket's group and mode before it listens, so that no other user can connect in between, whatever the umask is.
func bind(path string, access Access) (net.Listener, error) {
	// With os.Root, an attacker who replaces the socket with a symbolic link cannot redirect chmod to a file outside the
	// folder.
	folder, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer func() { _ = folder.Close() }()
	short, release, err := shorten(path)
	if err != nil {
		return nil, err
	}
	defer release()
	file, err := newSocket()
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // the listener has its own copy of the descriptor
	fd := int(file.Fd())
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: short}); err != nil {
		return nil, err
	}
	name := filepath.Base(path)
	err = restrict(folder, name, access)
	if err == nil {
		err = syscall.Listen(fd, backlog)
	}
	if err != nil {
		return nil, errors.Join(err, folder.Remove(name))
	}
	return net.FileListener(file)
}

func newSocket() (*os.File, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), "socket"), nil
}

func restrict(folder *os.Root, name string, access Access) error {
	if access.Group != nil {
		if err := folder.Lchown(name, -1, *access.Group); err != nil {
			return fmt.Errorf("it cannot be given to group %d, of which this user must be a member: %w", *access.Group, err)
		}
	}
	return folder.Chmod(name, access.Mode)
}

// shorten returns a path to the same file that is short enough for a socket address. The path is valid until release is called.
func shorten(path string) (short string, release func(), err error) {
	if len(path) <= maxPath {
		return path, func() {}, nil
	}
	if runtime.GOOS != "linux" {
		return "", nil, errTooLong(path)
	}
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	release = func() { _ = folder.Close() }
	short = fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), filepath.Base(path))
	if _, err := os.Stat(filepath.Dir(short)); err != nil || len(short) > maxPath {
		release()
		return "", nil, errTooLong(path)
	}
	return short, release, nil
}

// lockFolder tries to lock a folder, and continues without the lock if that fails. Locking the folder itself leaves no lock
// file behind.
func lockFolder(path string) (unlock func()) {
	folder, err := os.Open(path)
	if err != nil {
		return func() {}
	}
	for end := time.Now().Add(lockFor); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
			break
		}
	}
	return func() { _ = folder.Close() }
}
