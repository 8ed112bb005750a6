//go:build unix

package filelock

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// try locks a file, which it makes if need be, until the result is closed or the process ends.
func try(path string) (io.Closer, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644) // NFS locks only what is open for writing
	if errors.Is(err, fs.ErrPermission) {
		file, err = os.Open(path) // another user's run has made it
	}
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		return file, nil
	}
	_ = file.Close()
	if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EINTR) {
		return nil, ErrLocked
	}
	return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
}
