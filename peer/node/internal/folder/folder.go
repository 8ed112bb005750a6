package folder

import (
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/segment"
	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/sending"
	"hearsay/peer/journal"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/plumtree"
)

// Config is the folder's share of a node's config.
type Config struct {
	// Path names the folder. Empty means that there is none.
	Path string
	// Retain is the log's limit of age.
	Retain time.Duration
	// MemoryBytes is the most of the log that memory may hold.
	MemoryBytes int
	// DiskBytes is the most that the files may hold. With 0, that follows the size of the file system.
	DiskBytes int64
	// SyncEvery is how often the files are synced while no sender waits for that.
	SyncEvery time.Duration
	// Restoring is told how much Open has read, unless it is nil.
	Restoring func(percent int)
	// Synced gets the events of traced messages that were synced, in each turn, unless it is nil.
	Synced func(...plumtree.Event)
	// WrapDisk lets a test make the disk fail, unless it is nil.
	WrapDisk func(segment.Disk) segment.Disk
}

// Folder is the loop's part in saving. Nil is no folder.
type Folder struct {
	shell   *shell.Shell
	cfg     Config
	dir     *disk.Folder // holds the lock of the files
	writer  *disk.Writer
	fetcher *disk.Fetcher
	brake   disk.Brake
	unsaved sending.Unsaved // feeds the writer; nil before Start

	contents *contents // what Open has read; nil after Restore
	found    findings  // what Restore has found
	limit    int64     // bytes that the folder keeps while its disk has room

	mu      sync.Mutex       // guards fetched
	fetched []*journal.Fetch // reads that have run, and that the log has yet to get
	catalog *segment.Catalog // the last one that the log was given
	pages   uint64           // how many pages have been read

	warnedDamage  int64  // damaged bytes plus missing segments, at the last warning of them
	warnedSkipped uint64 // messages that left the log unsaved, at the last warning of them
	warnedNoRoom  uint64 // Shell.NoRoom, at the last warning of unsaved messages

	wallAhead     time.Duration // how far the wall clock was set forward, as the writer was last told
	valuesDue     time.Time     // when the files of values get the next changes; zero if that is not planned
	valuesWritten time.Time     // when the restored values were last written; zero if there were none, or after the warning of their age
}

// findings are what the start of a node has found in its folder.
type findings struct {
	Restored        uint64 // messages that were put into the log
	DamagedBytes    int64  // damaged bytes in the files of the log and of the values
	MissingSegments int    // segments that are missing of the log and of the values
}

// Limit is how many bytes the folder keeps while its disk has room.
func (f *Folder) Limit() int64 {
	if f == nil {
		return 0
	}
	return f.limit
}

// Disk is the writer as the outbox needs it.
func (f *Folder) Disk() outbox.Disk {
	if f == nil {
		return nil
	}
	return f.writer
}

// Brake is what links wait for before a large read. Without a folder it is never applied.
func (f *Folder) Brake() *disk.Brake {
	if f == nil {
		return new(disk.Brake)
	}
	return &f.brake
}

// Status tells of a folder. Its counts are since the start.
type Status struct {
	// Log and Values are those of the two kinds of files.
	Log    disk.Status
	Values segment.SaverStatus
	// Restored is how many messages the start has restored.
	Restored uint64
	// DamagedBytes and MissingSegments are what the start and the writer have found.
	DamagedBytes    int64
	MissingSegments int
	// Pages is how many reads of the files there were.
	Pages uint64
	// BacklogBytes is how much waits in the log for the writer.
	BacklogBytes int
	// Skipped is how many messages have left the log before the writer took them.
	Skipped uint64
}

// Status is nil without a folder.
func (f *Folder) Status() *Status {
	if f == nil {
		return nil
	}
	log := f.writer.Status()
	return &Status{
		Log: log, Values: f.writer.ValueStatus(), Restored: f.found.Restored,
		DamagedBytes: f.found.DamagedBytes + log.DamagedBytes, MissingSegments: f.found.MissingSegments + log.MissingSegments,
		Pages: f.pages, BacklogBytes: f.unsaved.Backlog(), Skipped: f.unsaved.Skipped(),
	}
}

// Failure is why nothing is being saved. It is nil while the disk works.
func (f *Folder) Failure() error {
	if f == nil {
		return nil
	}
	return f.writer.Status().Err
}
