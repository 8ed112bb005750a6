package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

const (
	// inUseFor is how long a rename waits for another program to close a file, before it fails. A virus scanner or a backup tool
	// needs far less time to read a small file.
	inUseFor = 5 * time.Second
	// inUseRetry is the time between two attempts.
	inUseRetry = 10 * time.Millisecond
)

// Windows returns the first of these errors if the target of a rename is open, and the second if the source is open.
const (
	windowsAccessDenied     = syscall.Errno(5)
	windowsSharingViolation = syscall.Errno(32)
)

// Rename is like os.Rename. On Windows, a rename fails while another program has either file open, so Rename retries for a
// while.
func Rename(from, to string) error {
	return retryInUse(runtime.GOOS, func() error { return os.Rename(from, to) })
}

func retryInUse(system string, rename func() error) error {
	for began := time.Now(); ; time.Sleep(inUseRetry) {
		err := rename()
		inUse := system == "windows" && (errors.Is(err, windowsAccessDenied) || errors.Is(err, windowsSharingViolation))
		if !inUse {
			return err
		}
		if time.Since(began) >= inUseFor {
			return fmt.Errorf("another program has kept the file open for %v, or it is read-only; close that program, or make the file writable: %w", inUseFor, err)
		}
	}
}

// Replace writes data to PATH.new, syncs that file and renames it. After a crash or a power cut,
// path therefore has either its old or its new content. The temporary name is fixed, so that
// crashes leave at most one file behind. Only one caller at a time may replace a path.
func Replace(path string, data []byte, mode fs.FileMode) error {
	file, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // report the first error, not this one
		return err
	}
	return SyncFolder(filepath.Dir(path))
}
