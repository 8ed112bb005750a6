//go:build unix

package filelock

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Whoever can open a file can lock it, even without the right to write. So a lock file is open only to those who could replace
// it anyway.

// open opens a lock file, which it makes if need be.
func open(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600) // NFS locks only what is open for writing
	if err == nil {
		restrict(file, true)
		return file, nil
	}
	info, statErr := os.Lstat(path)
	if statErr != nil {
		return nil, err
	}
	file, err = openExisting(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("the lock %s belongs to user %d, and this is user %d: %w", path, system(info).Uid, os.Geteuid(), fs.ErrPermission)
	}
	if err == nil {
		restrict(file, false) // earlier releases let all users read it
	}
	return file, err
}

// openExisting does not wait for a named pipe that stands in the file's place.
func openExisting(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrPermission) {
		return os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // another user's run has made it
	}
	return file, err
}

// restrict gives a lock file the mode that its folder calls for. A new one of root's goes to the folder's owner, who could not
// open it otherwise. Some file systems have neither modes nor owners, so errors do not count.
func restrict(file *os.File, isNew bool) {
	info, fileErr := file.Stat()
	named, nameErr := os.Lstat(file.Name())
	folder, folderErr := os.Stat(filepath.Dir(file.Name()))
	if errors.Join(fileErr, nameErr, folderErr) != nil || !os.SameFile(info, named) || system(info).Nlink != 1 {
		return // a link may lead to any file
	}
	group := system(info).Gid
	if isNew && os.Geteuid() == 0 && file.Chown(int(system(folder).Uid), int(system(folder).Gid)) == nil {
		group = system(folder).Gid
	}
	mode := fs.FileMode(0o600)
	sticky := folder.Mode()&fs.ModeSticky != 0
	switch {
	case !sticky && folder.Mode()&0o002 != 0:
		mode = 0o666
	case !sticky && folder.Mode()&0o020 != 0 && group == system(folder).Gid:
		mode = 0o660
	}
	// If root closed its own older file in a user's folder, that user could no longer lock it.
	lendsIt := !isNew && system(info).Uid == 0 && system(folder).Uid != 0
	if info.Mode().Perm() != mode && !lendsIt {
		_ = file.Chmod(mode)
	}
}

func system(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// Held reports whether a process has locked a file. It makes and changes nothing.
func Held(path string) bool {
	file, err := openExisting(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
