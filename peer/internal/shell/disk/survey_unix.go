//go:build unix

package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"hearsay/internal/core/doctor"
)

// surveyOwners records the folder's owner, and counts the files that the peer cannot use because another user owns them. Root
// can use all files, so for root it checks the access of the folder's owner instead.
func surveyOwners(f *doctor.Folder, path string) {
	folder, err := os.Stat(path)
	if err != nil || !folder.IsDir() {
		return
	}
	f.Owner = ownerOf(folder)
	needs := map[string]uint32{LockName: unix.R_OK, "stdout": unix.R_OK | unix.W_OK}
	for _, segment := range segmentsIn(path) {
		needs[segment.Name()] = unix.R_OK
	}
	for name, need := range needs {
		file := filepath.Join(path, name)
		info, err := os.Stat(file)
		if err != nil {
			continue
		}
		closed := ownerOf(info) != f.User && unix.Access(file, need) != nil
		if f.User == 0 && f.Owner != 0 {
			closed = ownerOf(info) != f.Owner && uint32(info.Mode().Perm())&need != need
		}
		if closed {
			f.ForeignFiles++
			f.ForeignUser = ownerOf(info)
		}
	}
}

func ownerOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
