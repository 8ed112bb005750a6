package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// startWriteback asks the kernel to start writing a range of a file to disk, and does not wait. It does not make the data
// durable.
func startWriteback(file *os.File, offset, size int64) error {
	conn, err := file.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := conn.Control(func(fd uintptr) { err = unix.SyncFileRange(int(fd), offset, size, unix.SYNC_FILE_RANGE_WRITE) })
	if errors.Is(err, unix.EIO) || IsFull(err) {
		return &os.PathError{Op: "write", Path: file.Name(), Err: err}
	}
	return controlErr // other errors mean that the call is not supported; the sync then does all the work
}
