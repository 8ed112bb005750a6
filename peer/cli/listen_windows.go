package cli

import (
	"context"
	"errors"
	"io"
	"syscall"
)

// errNoData is ERROR_NO_DATA, which a write to a closed pipe gives, and for which package syscall has no name.
const errNoData = syscall.Errno(232)

// whenClosed does nothing on Windows. The next write detects a closed output.
func whenClosed(context.Context, io.Writer, func()) {}

func isBrokenPipe(err error) bool {
	return errors.Is(err, syscall.ERROR_BROKEN_PIPE) || errors.Is(err, errNoData)
}
