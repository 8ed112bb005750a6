package bookmark

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/filelock"
)

const (
	// lockFor is how long a peer waits for the lock of its resume file. A killed peer holds it until the kernel has ended
	// the process, which is a little after kill returns.
	lockFor = 2 * time.Second
)

// Claim makes sure that this peer can write the resume file, and that no other peer does until release is called or
// the process ends.
//
// The lock is on a file beside it, since each write replaces the resume file. That file is never removed: a peer that had
// just opened it would lock a file that the next one cannot see.
func Claim(path string, warn func(string), sidecars ...Sidecar) (release func(), err error) {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	// No lock file is left beside what is no resume file.
	if _, err := ReadFile(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, &PathError{err}
	}
	var lock io.Closer
	err = checkWritable(filepath.Dir(path))
	if err == nil {
		lock, err = filelock.Lock(path+".lock", lockFor)
	}
	switch {
	case err == nil:
		if err := keepForeign(path, warn, sidecars); err != nil {
			return nil, errors.Join(err, lock.Close())
		}
		return func() { _ = lock.Close() }, nil
	case errors.Is(err, filelock.ErrUnsupported):
		warn(fmt.Sprintf("%v; make sure that no other peer uses %s", err, path))
		return func() {}, keepForeign(path, warn, sidecars)
	case errors.Is(err, filelock.ErrLocked):
		return nil, &PathError{fmt.Errorf("another reader (`peer listen`, or a running peer) uses %s, and one of the two would lose messages; stop that reader, or give each its own file", path)}
	case disk.IsFull(err):
		return nil, SaveError(err)
	}
	return nil, &PathError{fmt.Errorf("the position cannot be kept in the folder %s; create the folder, let this user write to it, or name another: %w", filepath.Dir(path), err)}
}

// checkWritable makes a file in a folder, and removes it.
func checkWritable(folder string) error {
	probe, err := os.CreateTemp(folder, ".hearsay-")
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err // the probe's name would only confuse
	}
	if err != nil {
		return err
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
