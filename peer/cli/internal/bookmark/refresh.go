package bookmark

import (
	"io"
	"os"
	"path/filepath"
	"time"

	"hearsay/peer/internal/shell/disk"
)

// These intervals limit how far the resume file lags behind FILE.idle. That matters to users who
// copy it without FILE.idle.
const (
	// refreshUnsynced applies after a Print that is not synced. It is short, because a power cut
	// may take FILE.idle back by half a minute.
	refreshUnsynced = time.Second
	// refreshSynced applies after a synced Print. At ten messages a second, the replacements then
	// cause about a twentieth of the writes.
	refreshSynced = 30 * time.Second
	// refreshSkipped applies while the position advances only past skipped messages. On a quiet
	// topic in a busy mesh, that can happen several times a second.
	refreshSkipped = time.Hour
)

// Print implements [Store].
func (f *File) Print(lines []byte, behind Cursor) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	position := behind.Position()
	if f.saveInPlace(position) {
		return nil
	}
	return f.replacePrinted(lines, position)
}

// replacePrinted replaces the resume file, and starts both refresh intervals again.
func (f *File) replacePrinted(lines []byte, position string) error {
	f.printedAt = time.Now()
	f.refreshed = f.printedAt
	return f.replace(lines, position)
}

// saveInPlace tries to save the position of a Print in FILE.idle, and schedules a refresh of the
// resume file. It declines if the File has lines to write, because those need the write-ahead file.
func (f *File) saveInPlace(position string) bool {
	interval := refreshUnsynced
	if f.synced {
		interval = refreshSynced
	}
	left := interval - time.Since(f.printedAt)
	if f.out != io.Discard || f.stored == "" || left <= 0 || f.wasRemoved() {
		return false
	}
	err := f.idle.write(f.stored, position)
	if err == nil && f.synced {
		err = f.idle.sync()
	}
	if err != nil {
		return false // The caller replaces the resume file, and reports it if that fails too.
	}
	f.idle.keep()
	if f.timer == nil {
		f.timer = time.AfterFunc(left, f.refresh)
	}
	return true
}

// wasRemoved reports whether a user has removed the resume file, or the idle file while that is
// open. A position in the idle file counts only if both exist.
func (f *File) wasRemoved() bool {
	_, err := os.Stat(f.path)
	if err == nil && f.idle.file != nil {
		_, err = os.Stat(f.idle.path)
	}
	return err != nil
}

// Pass implements [Store].
func (f *File) Pass(behind Cursor) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	position := behind.Position()
	if f.stored == "" {
		return f.replace(nil, position)
	}
	if time.Since(f.refreshed) < refreshSkipped && f.idle.write(f.stored, position) == nil {
		return nil
	}
	f.refreshed = time.Now()
	return f.replace(nil, position)
}

// refresh moves the position from FILE.idle to the resume file. If that fails, FILE.idle stays
// valid, and the next Print or Pass tries again and reports the error.
func (f *File) refresh() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.timer = nil
	if f.idle.position != "" {
		_ = f.replacePrinted(nil, f.idle.position)
	}
}

// retireIdle erases FILE.idle after a replacement of the resume file. Until the rename is durable,
// a power cut brings the old resume file back, and the synced slots must then still be there.
func (f *File) retireIdle() {
	if !f.idle.used {
		return
	}
	if f.synced && disk.SyncFolder(filepath.Dir(f.path)) != nil {
		f.idle.close()
		return
	}
	f.idle.erase()
}

// Close writes the latest position to the resume file, and removes the idle file.
func (f *File) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.timer != nil {
		f.timer.Stop()
	}
	f.idle.close()
	f.idle.used = false // The removal follows the rename in the file system's journal, so nothing is erased.
	if f.idle.position != "" {
		// If this fails, the next run finds the position in the idle file.
		_ = f.replace(nil, f.idle.position)
	}
	if f.stored != "" {
		f.idle.remove()
	}
}
