//go:build linux || darwin || freebsd

package disk

import "golang.org/x/sys/unix"

func spaceOf(path string) Space {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil {
		return Space{}
	}
	return spaceIn(&fs)
}

func spaceIn(fs *unix.Statfs_t) Space {
	size := blockSize(fs)
	return Space{Total: bytesOf(fs.Blocks, size), Free: bytesOf(fs.Bavail, size), Miscounted: bytesOf(fs.Blocks, fs.Bsize)}
}

// bytesOf multiplies a block count by a block size. It is generic because the types of these fields depend on the operating
// system.
func bytesOf[Count, Size int32 | uint32 | int64 | uint64](blocks Count, size Size) int64 {
	return int64(blocks) * int64(size)
}
