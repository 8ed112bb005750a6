package disk

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// fullOnWindows lists ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL and ERROR_DISK_QUOTA_EXCEEDED. On
// Windows, syscall.ENOSPC and syscall.EDQUOT are invented numbers that the system never returns.
var fullOnWindows = []syscall.Errno{39, 112, 1295}

// IsFull reports whether err means that the disk is full or a quota is exceeded.
func IsFull(err error) bool { return isFullOn(runtime.GOOS, err) }

func isFullOn(system string, err error) bool {
	is := func(number syscall.Errno) bool { return errors.Is(err, number) }
	return is(syscall.ENOSPC) || is(syscall.EDQUOT) || system == "windows" && slices.ContainsFunc(fullOnWindows, is)
}
