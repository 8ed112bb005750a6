package consumer

import (
	"os"
	"syscall"
)

// syncData syncs the file's data but not its timestamps, which saves a commit of the file system's journal.
func syncData(file *os.File) error { return syscall.Fdatasync(int(file.Fd())) }
