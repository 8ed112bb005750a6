package disk

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// blockSize is the unit of the counts. Bsize is the size that transfers should have: 256 blocks with virtiofs.
func blockSize(fs *unix.Statfs_t) int64 { return cmp.Or(int64(fs.Frsize), int64(fs.Bsize)) }
