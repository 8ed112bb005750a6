package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// startWriteback has the system begin to write a range of a file to the disk, and does not wait for that. It makes nothing durable.
func startWriteback(file *os.File, offset, size int64) error {
	conn, err := file.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := conn.Control(func(fd uintptr) { err = unix.SyncFileRange(int(fd), offset, size, unix.SYNC_FILE_RANGE_WRITE) })
	if errors.Is(err, unix.EIO) || IsFull(err) {
		return &os.PathError{Op: "write", Path: file.Name(), Err: err}
	}
	return controlErr // any other error says that the call is not supported, and the sync does all the work
}
