//go:build unix

package filelock

import (
	"errors"
	"fmt"
	"io"
	"syscall"
)

// try locks a file without waiting, and creates it if necessary. The lock is held until the result is closed or the process
// ends.
func try(path string) (io.Closer, error) {
	file, err := open(path)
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
