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

// Any user who can open a file can lock it, even without write permission, and could so keep a peer
// from starting. This file therefore makes a lock file accessible only to users who can write to
// its folder, and so could replace it anyway.

// open opens a lock file, and creates it if necessary.
func open(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600) // NFS locks only files that are open for writing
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
		restrict(file, false) // tighten the mode, because earlier releases made the file world-readable
	}
	return file, err
}

// openExisting opens an existing lock file. It does not block if the path is a named pipe.
func openExisting(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrPermission) {
		return os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // another user's process created the file
	}
	return file, err
}

// restrict sets a lock file's mode to match its folder's permissions. If root has just created the file, restrict gives it to
// the folder's owner, who could not open it otherwise. Errors are ignored, because some file systems have neither modes nor
// owners.
func restrict(file *os.File, isNew bool) {
	info, fileErr := file.Stat()
	named, nameErr := os.Lstat(file.Name())
	folder, folderErr := os.Stat(filepath.Dir(file.Name()))
	if errors.Join(fileErr, nameErr, folderErr) != nil || !os.SameFile(info, named) || system(info).Nlink != 1 {
		return // a symbolic or hard link could point to any file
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
	// Do not tighten the mode of an existing file that root owns in another user's folder. That
	// user could then no longer open and lock it.
	lendsIt := !isNew && system(info).Uid == 0 && system(folder).Uid != 0
	if info.Mode().Perm() != mode && !lendsIt {
		_ = file.Chmod(mode)
	}
}

func system(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// Held reports whether a process has locked a file. It does not create or change the file.
func Held(path string) bool {
	file, err := openExisting(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
