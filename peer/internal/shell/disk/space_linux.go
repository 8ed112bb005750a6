package disk

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// blockSize returns the unit of the block counts in fs, in bytes. That is Frsize. Bsize is only the preferred transfer size,
// which is 256 blocks on virtiofs.
func blockSize(fs *unix.Statfs_t) int64 { return cmp.Or(int64(fs.Frsize), int64(fs.Bsize)) }
