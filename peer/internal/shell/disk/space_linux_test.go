package disk

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestALargeTransferSizeNeitherRaisesTheDefaultNorCutsAnEarlierLog(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct{ free, log, want int64 }{
		{8000, 0, 819},
		{1800, 0, 64},
		{7000, 840, 819}, // a full log of this release
		{7000, 900, 900},
		{7000, 1040, 1024},
		{1000, 500, 500},
	} {
		fs := unix.Statfs_t{Bsize: mib, Frsize: 4096, Blocks: 8 << 18, Bavail: uint64(c.free << 8)}
		a := Allowance{space: func() Space { return spaceIn(&fs) }}
		for range 2 {
			if got := a.Limit(c.log*mib, c.log*mib); got/mib != c.want {
				t.Errorf("%+v: the limit is %d MiB", c, got/mib)
			}
		}
	}
}
