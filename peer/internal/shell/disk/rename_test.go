package disk

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestARenameWaitsOnWindowsForAFileThatIsOpen(t *testing.T) {
	for _, c := range []struct {
		name, system string
		errno        syscall.Errno
		lasts, takes time.Duration
		says         string // empty if it succeeds
	}{
		{"the target is open", "windows", windowsAccessDenied, time.Second, time.Second, ""},
		{"the source is open", "windows", windowsSharingViolation, time.Second, time.Second, ""},
		{"it stays open", "windows", windowsAccessDenied, time.Hour, inUseFor, "close that program"},
		{"there is no such file", "windows", 2, time.Hour, 0, "rename a b"},
		{"the number means another thing", "linux", windowsAccessDenied, time.Hour, 0, "rename a b"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := retryInUse(c.system, func() error {
				if time.Since(began) < c.lasts {
					return &os.LinkError{Op: "rename", Old: "a", New: "b", Err: c.errno}
				}
				return nil
			})
			right := err == nil
			if c.says != "" {
				right = errors.Is(err, c.errno) && strings.Contains(err.Error(), c.says)
			}
			if took := time.Since(began); !right || took != c.takes {
				t.Errorf("%s: %v after %v, want %q after %v", c.name, err, took, c.says, c.takes)
			}
		})
	}
}
