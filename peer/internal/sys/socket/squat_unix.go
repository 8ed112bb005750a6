//go:build unix

package socket

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Squatter checks whether another unprivileged user owns the file at path, in a world-writable folder such as /tmp. If so, it
// returns that user. Any user can create such a file while the socket does not exist.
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
