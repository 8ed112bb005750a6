package iostreams

import (
	"context"
	"errors"
	"io"
	"syscall"
)

// errNoData is ERROR_NO_DATA, which a write to a closed pipe gives, and for which package syscall has no name.
const errNoData = syscall.Errno(232)

// WhenClosed does nothing on Windows. The next write detects a closed output.
func WhenClosed(context.Context, io.Writer, func()) {}

func IsBrokenPipe(err error) bool {
	return errors.Is(err, syscall.ERROR_BROKEN_PIPE) || errors.Is(err, errNoData)
}
