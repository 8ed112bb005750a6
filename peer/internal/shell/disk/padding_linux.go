package disk

import "golang.org/x/sys/unix"

// overwritesInPlace reports whether path is on ext4. A copy-on-write file system, such as Btrfs, ZFS or F2FS, allocates a block
// for each write, so padding would only add to its writes.
func overwritesInPlace(path string) bool {
	var mount unix.Statfs_t
	return unix.Statfs(path, &mount) == nil && mount.Type == unix.EXT4_SUPER_MAGIC
}
