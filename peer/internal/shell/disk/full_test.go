package disk

import (
	"io/fs"
	"syscall"
	"testing"
)

func TestEachSystemHasItsOwnNumbersForAFullDisk(t *testing.T) {
	for _, c := range []struct {
		system string
		number syscall.Errno
		full   bool
	}{
		{"linux", syscall.ENOSPC, true}, {"linux", syscall.EDQUOT, true}, {"linux", 39, false}, {"linux", 112, false},
		{"windows", 39, true}, {"windows", 112, true}, {"windows", 1295, true}, {"windows", 5, false},
	} {
		if got := isFullOn(c.system, &fs.PathError{Op: "write", Err: c.number}); got != c.full {
			t.Errorf("error %d on %s: full is %v", c.number, c.system, got)
		}
	}
}
