// Package disk is the shell around segment.Saver: a real folder, and the goroutine that writes to it.
package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/filelock"
)

const (
	// LockName is the file that a running peer has locked. It is never removed, and holds nothing.
	LockName = "lock"
	// lockWait is how long a peer waits for the lock. A killed peer holds it until the kernel has ended the process.
	lockWait = 2 * time.Second
)

// Folder is a segment.Disk of real files, for one goroutine at a time. Any may call ReadAt.
type Folder struct {
	path     string
	parent   *Folder     // nil unless it lies within a data folder
	lock     io.Closer   // nil if the folder is only read, or has no locks
	lockFile fs.FileInfo // what lock is on

	subs []*Folder // that Sub has returned

	open     *os.File // the file that was created last
	openName string
	openFile fs.FileInfo
	listed   bool // its name is synced
	ahead    writeback
}

// Read returns a folder that is only read. It takes no lock.
func Read(path string) *Folder { return &Folder{path: path} }

// Open makes the folder if need be, and locks it until Close. A full disk is no error here: a peer relays all the same.
func Open(path string) (*Folder, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	f := &Folder{path: path}
	err = makeFolder(path)
	if err == nil {
		err = f.takeLock(lockWait)
	}
	if err == nil {
		err = f.checkWritable()
	}
	if err == nil {
		return f, nil
	}
	f.Close()
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("another running peer uses %s; stop that peer, or give each its own folder", path)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err // the name of a probe would only confuse
	}
	remedy := "let this user write there"
	if IsFull(err) {
		remedy = "make room on that disk"
	}
	return nil, fmt.Errorf("messages cannot be saved in %s: %w; %s, or name another folder", path, err, remedy)
}

// Sub returns a folder within f, which the lock of f guards. It is made with its first file.
func (f *Folder) Sub(name string) *Folder {
	sub := &Folder{path: filepath.Join(f.path, name), parent: f}
	f.subs = append(f.subs, sub)
	return sub
}

// makeFolder makes a folder and those above it, so that they survive a power cut.
func makeFolder(path string) error {
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || parent == path {
		return err
	}
	if err := makeFolder(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return SyncFolder(parent)
}

// SyncFolder makes the names in a folder survive a power cut, where the system has a way to ask for that.
func SyncFolder(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	err := syncPath(path, os.O_RDONLY)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

func syncPath(path string, flag int) error {
	file, err := os.OpenFile(path, flag, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// takeLock locks the folder, unless it has the lock. It loses that when the folder is removed and made again.
func (f *Folder) takeLock(wait time.Duration) error {
	if f.parent != nil {
		if err := f.parent.takeLock(wait); err != nil {
			return err
		}
		return makeFolder(f.path)
	}
	path := filepath.Join(f.path, LockName)
	if info, err := os.Stat(path); err == nil && f.lock != nil && os.SameFile(info, f.lockFile) {
		return nil
	}
	f.unlock()
	lock, err := filelock.Lock(path, wait)
	if errors.Is(err, filelock.ErrUnsupported) {
		return nil
	}
	if err != nil {
		return err
	}
	f.lock = lock
	f.lockFile, err = os.Stat(path)
	return err
}

// Locked reports whether the folder is locked. It is not if its file system has no locks.
func (f *Folder) Locked() bool { return f.lock != nil }

func (f *Folder) unlock() {
	if f.lock != nil {
		_ = f.lock.Close() // nothing was written to it
		f.lock = nil
	}
}

func (f *Folder) checkWritable() error {
	probe, err := os.CreateTemp(f.path, ".probe-")
	if IsFull(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// Close gives the lock back. It syncs nothing.
func (f *Folder) Close() {
	for _, sub := range f.subs {
		sub.closeFile()
	}
	f.closeFile()
	f.unlock()
}

func (f *Folder) closeFile() {
	if f.open != nil {
		_ = f.open.Close() // only what Sync has confirmed counts as saved
		f.open = nil
		f.openName = ""
	}
}

// List returns the regular files.
func (f *Folder) List() ([]segment.File, error) {
	entries, err := os.ReadDir(f.path)
	if f.parent != nil && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var files []segment.File
	for _, entry := range entries {
		if info, err := os.Stat(filepath.Join(f.path, entry.Name())); err == nil && info.Mode().IsRegular() {
			files = append(files, segment.File{Name: entry.Name(), Size: info.Size()})
		}
	}
	return files, nil
}

// ReadAt reads from a file. Its callers read large pieces, so it keeps none open.
func (f *Folder) ReadAt(name string, p []byte, offset int64) (int, error) {
	file, err := os.Open(filepath.Join(f.path, name))
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	return file.ReadAt(p, offset)
}

// Create makes a file that only this user can read.
func (f *Folder) Create(name string) error {
	f.closeFile()
	if err := f.takeLock(0); err != nil {
		return err
	}
	file, err := os.OpenFile(filepath.Join(f.path, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	f.open = file
	f.openName = name
	f.listed = false
	f.ahead = writeback{}
	f.openFile, err = file.Stat()
	return err
}

// Append writes to the file that was created last.
func (f *Folder) Append(_ string, p []byte) error {
	if _, err := f.open.Write(p); err != nil {
		return err
	}
	if offset, size := f.ahead.grow(len(p)); size > 0 {
		return startWriteback(f.open, offset, size)
	}
	return nil
}

// Sync syncs a file, and the folder too, unless the file is the open one and its name is synced.
func (f *Folder) Sync(name string) error {
	path := filepath.Join(f.path, name)
	if name != f.openName {
		return errors.Join(syncPath(path, os.O_WRONLY), SyncFolder(f.path))
	}
	if err := f.open.Sync(); err != nil {
		return err
	}
	// A deleted file still takes writes and syncs, and is gone with the process.
	if info, err := os.Stat(path); err != nil || !os.SameFile(info, f.openFile) {
		return fmt.Errorf("%s was deleted or replaced while it was being written", path)
	}
	if f.listed {
		return nil
	}
	f.listed = true
	return SyncFolder(f.path)
}

// Mark renames an empty file, or makes it.
func (f *Folder) Mark(former, name string) error {
	path := filepath.Join(f.path, name)
	if former != "" {
		if err := Rename(filepath.Join(f.path, former), path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := f.takeLock(0); err != nil {
		return err
	}
	return os.WriteFile(path, nil, 0o600)
}

// Remove deletes a file.
func (f *Folder) Remove(name string) error {
	if name == f.openName {
		f.closeFile()
	}
	return os.Remove(filepath.Join(f.path, name))
}
