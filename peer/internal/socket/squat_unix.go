//go:build unix

package socket

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Squatter returns the unprivileged user, other than this one, who has put a file at a path in a folder that all users share,
// such as /tmp. Any user can do that whenever the socket is not there.
func Squatter(path string) (user int, found bool) {
	info, err := os.Lstat(path)
	folder, folderErr := os.Stat(filepath.Dir(path))
	if err != nil || folderErr != nil || folder.Mode()&0o002 == 0 {
		return 0, false
	}
	user = owner(info)
	return user, user != 0 && user != os.Geteuid()
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
