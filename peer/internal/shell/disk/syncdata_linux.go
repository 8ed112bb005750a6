package disk

import (
	"os"
	"syscall"
)

// SyncData syncs a file's content and size, but not its timestamps. After a write that has only overwritten blocks, that
// saves a commit of the file system's journal.
func SyncData(file *os.File) error {
	conn, err := file.SyscallConn()
	if err != nil {
		return err
	}
	var syncErr error
	err = conn.Control(func(fd uintptr) {
		syncErr = syscall.Fdatasync(int(fd))
		for syncErr == syscall.EINTR {
			syncErr = syscall.Fdatasync(int(fd))
		}
	})
	if syncErr != nil {
		err = syncErr
	}
	if err != nil {
		return &os.PathError{Op: "sync", Path: file.Name(), Err: err}
	}
	return nil
}
