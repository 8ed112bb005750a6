//go:build unix

package socket

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Squatter reports whether the file at path belongs to another user than this one or root, and is
// in a world-writable folder such as /tmp. If so, it returns that user. In such a folder, any user
// can occupy a socket's path before the peer starts.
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
