package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"hearsay/internal/core/doctor"
)

// mediumOf returns the kind of storage on which an existing path is.
func mediumOf(path string) doctor.Medium {
	var mount unix.Statfs_t
	var file unix.Stat_t
	if unix.Statfs(path, &mount) != nil || unix.Stat(path, &file) != nil {
		return doctor.OnDisk
	}
	switch uint32(mount.Type) {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return doctor.InMemory
	case unix.OVERLAYFS_SUPER_MAGIC:
		return doctor.OnOverlay
	}
	// To reduce wear on their SD card, some single-board computers put ordinary file systems on a RAM disk.
	device, _ := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(file.Dev)), unix.Minor(uint64(file.Dev))))
	if name := filepath.Base(device); strings.HasPrefix(name, "zram") || strings.HasPrefix(name, "ram") {
		return doctor.InMemory
	}
	return doctor.OnDisk
}

// unmountedAbove returns a mount point at or above path that /etc/fstab lists, but on which nothing is mounted. It returns "" if
// there is none.
func unmountedAbove(path string) string {
	planned, _ := os.ReadFile("/etc/fstab") // the file may not exist
	mounted, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return ""
	}
	return unmounted(path, mountPoints(string(planned)), mountPoints(string(mounted)))
}

func unmounted(path string, planned, mounted []string) string {
	for ; path != "/" && !slices.Contains(mounted, path); path = filepath.Dir(path) {
		if slices.Contains(planned, path) {
			return path
		}
	}
	return ""
}

// mountPoints returns the mount points in a table that has the format of /etc/fstab.
func mountPoints(table string) (points []string) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`)
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 1 && !strings.HasPrefix(fields[0], "#") {
			points = append(points, filepath.Clean(unescape.Replace(fields[1])))
		}
	}
	return points
}
