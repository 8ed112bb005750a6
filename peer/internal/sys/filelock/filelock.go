// Package filelock keeps two processes from using the same files.
package filelock

import (
	"errors"
	"io"
	"time"
)

// The errors of Lock, besides those of opening the file.
var (
	ErrLocked      = errors.New("the file is locked")
	ErrUnsupported = errors.New("the file system has no locks")
)

// retryEvery is how often Lock tries while it waits.
const retryEvery = 20 * time.Millisecond

// Lock locks a file, and creates it if necessary. The lock is held until the result is closed or the process ends. If another
// process holds the lock, Lock waits for at most the duration wait.
func Lock(path string, wait time.Duration) (io.Closer, error) {
	deadline := time.Now().Add(wait)
	for {
		lock, err := try(path)
		if !errors.Is(err, ErrLocked) || time.Now().After(deadline) {
			return lock, err
		}
		time.Sleep(retryEvery)
	}
}
