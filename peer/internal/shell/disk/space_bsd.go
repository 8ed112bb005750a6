//go:build darwin || freebsd

package disk

import "golang.org/x/sys/unix"

// blockSize returns the unit of the block counts in fs, in bytes.
func blockSize(fs *unix.Statfs_t) int64 { return int64(fs.Bsize) }
