package cli

import (
	"errors"

	"golang.org/x/sys/unix"
)

// mayWriteIn asks the kernel, which also knows of read-only mounts. It says yes to root even in /proc.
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

// isFull reports whether the disk of a path has no block left for this user. Root may use those that are reserved.
func isFull(path string) bool {
	var mount unix.Statfs_t
	if err := unix.Statfs(path, &mount); err != nil || mount.Blocks == 0 { // such a file system has no size
		return false
	}
	return mount.Bfree == 0 || mount.Bavail == 0 && unix.Geteuid() != 0
}
