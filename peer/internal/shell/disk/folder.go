// Package disk connects segment.Saver to the operating system. It provides a real data folder, the goroutine that writes to it,
// and the goroutines that read from it.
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

	"hearsay/internal/core/segment"
	"hearsay/peer/internal/sys/filelock"
)

const (
	// LockName is the name of the file that a running peer locks. The file is empty, and is never removed.
	LockName = "lock"
	// lockWait is how long a peer waits for the lock. A killed peer holds it until the kernel has ended the process.
	lockWait = 2 * time.Second
)

// Folder is a segment.Disk backed by real files. ReadAt is safe for concurrent use. The other methods are not.
type Folder struct {
	path     string
	parent   *Folder     // the data folder, if this is one of its subfolders; otherwise nil
	lock     io.Closer   // nil if the folder is read-only, or if its file system has no locks
	lockFile fs.FileInfo // identifies the file that is locked
	keyed    bool        // the peer has a key: see Admit

	subs []*Folder // the subfolders that Sub has returned

	open     *os.File // the file that was created last
	openName string
	openFile fs.FileInfo
	listed   bool // the open file's directory entry has been synced
	ahead    writeback
}

// Read returns a Folder for read-only use. It takes no lock.
func Read(path string) *Folder { return &Folder{path: path} }

// Open creates the folder if necessary, and locks it until Close. Open tolerates a disk that is too full for a test write,
// because the peer can still relay messages.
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
		err = failed.Err // omit the path, because the name of the test file would confuse the user
	}
	remedy := "let this user write there"
	switch {
	case IsFull(err):
		remedy = "make room on that disk"
	case errors.Is(err, syscall.EROFS):
		remedy = "under systemd, create the folder and add it to the service's ReadWritePaths= with `systemctl edit`; otherwise mount that disk for writing"
	}
	return nil, fmt.Errorf("messages cannot be saved in %s: %w; %s, or name another folder", path, err, remedy)
}

// Sub returns a subfolder of f, which the lock of f also protects. The subfolder is created when its first file is.
func (f *Folder) Sub(name string) *Folder {
	sub := &Folder{path: filepath.Join(f.path, name), parent: f}
	f.subs = append(f.subs, sub)
	return sub
}

// makeFolder creates a folder and its missing parents, and syncs them so that they survive a power cut.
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

// SyncFolder syncs a folder's directory entries, so that they survive a power cut. It does nothing on systems that do not
// support this.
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

// takeLock locks the folder, unless f already holds the lock. The lock is lost if the folder is removed and created again, so
// takeLock checks that the lock file is still the same.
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

// Locked reports whether the folder is locked. It returns false if the file system does not support locks.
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

// Close closes the open files, and releases the lock. It does not sync.
func (f *Folder) Close() {
	for _, sub := range f.subs {
		sub.closeFile()
	}
	f.closeFile()
	f.unlock()
}

func (f *Folder) closeFile() {
	if f.open != nil {
		_ = f.open.Close() // the error does not matter, because only synced data counts as saved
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

// ReadAt reads from a file. It opens the file for each call, which is cheap enough because callers read large ranges.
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
	if err := f.markKeyed(); err != nil {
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
	return f.write(p, len(p))
}

// write writes p behind the appended bytes of the open file. The first appended bytes of p then count among them.
func (f *Folder) write(p []byte, appended int) error {
	if _, err := f.open.WriteAt(p, f.ahead.size); err != nil {
		return err
	}
	if offset, size := f.ahead.grow(appended); size > 0 {
		return startWriteback(f.open, offset, size)
	}
	return nil
}

// Sync syncs a file, and then the folder, so that the file's directory entry is durable too. For
// the file that is open for appending, it syncs the folder only the first time.
func (f *Folder) Sync(name string) error {
	path := filepath.Join(f.path, name)
	if name != f.openName {
		return errors.Join(syncPath(path, os.O_WRONLY), SyncFolder(f.path))
	}
	if err := SyncData(f.open); err != nil {
		return err
	}
	// Writes and syncs to a deleted file still succeed, but the data is lost when the process exits.
	if info, err := os.Stat(path); err != nil || !os.SameFile(info, f.openFile) {
		return fmt.Errorf("%s was deleted or replaced while it was being written", path)
	}
	if f.listed {
		return nil
	}
	if err := SyncFolder(f.path); err != nil {
		return err
	}
	f.listed = true
	return nil
}

// Mark updates the marker, an empty file whose name records which segments must exist. It renames
// the file from former to name. If former is "" or does not exist, Mark creates the file.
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
