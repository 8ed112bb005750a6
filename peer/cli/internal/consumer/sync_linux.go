package consumer

import (
	"os"
	"syscall"
)

// syncData leaves the file's times for later, which spares the file system's journal a commit.
func syncData(file *os.File) error { return syscall.Fdatasync(int(file.Fd())) }
