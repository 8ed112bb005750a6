package doctor

import (
	"errors"

	"golang.org/x/sys/unix"
)

// mayWriteIn checks write access with access(2), which also detects read-only mounts. That call succeeds for root even in
// /proc, so kernel file systems are rejected first.
func mayWriteIn(folder string) error {
	var mount unix.Statfs_t
	if err := unix.Statfs(folder, &mount); err == nil {
		switch mount.Type {
		case unix.PROC_SUPER_MAGIC, unix.SYSFS_MAGIC, unix.CGROUP_SUPER_MAGIC, unix.CGROUP2_SUPER_MAGIC, unix.DEVPTS_SUPER_MAGIC:
			return errors.New("it belongs to the kernel")
		}
	}
	return unix.Access(folder, unix.W_OK|unix.X_OK)
}

// isFull reports whether the file system of path has no free block for this user. Root may use the reserved blocks.
func isFull(path string) bool {
	var mount unix.Statfs_t
	if err := unix.Statfs(path, &mount); err != nil || mount.Blocks == 0 { // a virtual file system reports 0 blocks, but is not full
		return false
	}
	return mount.Bfree == 0 || mount.Bavail == 0 && unix.Geteuid() != 0
}

// lacksInodes reports whether the file system of path has no free inode. A file system without a limit reports 0 inodes in all.
func lacksInodes(path string) bool {
	var mount unix.Statfs_t
	return unix.Statfs(path, &mount) == nil && mount.Files > 0 && mount.Ffree == 0
}
