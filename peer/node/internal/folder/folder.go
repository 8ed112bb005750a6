package folder

import (
	"context"
	"sync"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/internal/shell/sending"
	"hearsay/peer/node/internal/shell"
)

// Config is the part of a node's configuration that concerns the data folder.
type Config struct {
	// Path is the path of the data folder. Empty means that the node has none.
	Path string
	// Keyed is true if the node has a key.
	Keyed bool
	// Retain is the retention time of messages.
	Retain time.Duration
	// MemoryBytes is the size limit of the in-memory part of the log.
	MemoryBytes int
	// DiskBytes is the size limit of the log on disk. Zero derives the limit from the size of the file system.
	DiskBytes int64
	// SyncEvery is the interval between syncs while no sender is waiting for one.
	SyncEvery time.Duration
	// Restoring, if not nil, is called with the progress of Open.
	Restoring func(percent int)
	// Synced, if not nil, is called in each iteration of the event loop.
	// It gets a trace event for each traced message that has been synced to disk since the last call.
	Synced func(...plumtree.Event)
	// WrapDisk, if not nil, wraps the disk. Tests use it to inject disk failures.
	WrapDisk func(segment.Disk) segment.Disk
}

// Folder is the event loop's handle on the data folder. A nil *Folder means that the node has no data folder.
type Folder struct {
	shell   *shell.Shell
	cfg     Config
	dir     *disk.Folder // holds the lock on the data folder
	writer  *disk.Writer
	fetcher *disk.Fetcher
	space   *disk.Gauge
	brake   disk.Brake
	unsaved sending.Unsaved // passes new records to the writer; nil before Start

	contents *contents // the data that Open has read from the folder; nil after Restore
	found    findings  // counts of the restored messages and the damage found at startup
	limit    int64     // the size limit in bytes while the disk has enough free space

	mu      sync.Mutex       // guards fetched
	fetched []*journal.Fetch // finished disk reads that have not yet been passed to the log
	catalog *segment.Catalog // the list of saved messages that was last passed to the log
	pages   uint64           // how many pages have been read

	warnedDamage  int64  // damaged bytes plus missing segments, as of the last warning about damage
	warnedSkipped uint64 // the number of messages evicted before being saved, as of the last warning about them
	warnedNoRoom  uint64 // the result of Shell.NoRoom when the warning about unsaved messages was last logged

	wallAhead time.Duration // how far the wall clock was ahead of the node's clock when the writer was last told
	valuesDue time.Time     // when to save the next changes of kept values; zero if no save is scheduled
	// valuesWritten is when the restored values were last saved. It is zero if no values were restored, or once WarnOfOldValues
	// has warned.
	valuesWritten time.Time
	valuesDamaged bool // the files of kept values were damaged at startup

	valueWaiters map[chan error]uint64 // the table revision for which each call of SyncValues waits
}

// findings counts what the node found in its data folder at startup.
type findings struct {
	Restored        uint64 // messages that were restored to the log
	DamagedBytes    int64  // damaged bytes, in the files of both the log and the kept values
	MissingSegments int    // missing segments, of both the log and the kept values
}

// Limit returns the folder's size limit in bytes, which applies while the disk has enough free space.
func (f *Folder) Limit() int64 {
	if f == nil {
		return 0
	}
	return f.limit
}

// Disk returns the writer as an outbox.Disk, or nil if there is no data folder.
func (f *Folder) Disk() outbox.Disk {
	if f == nil {
		return nil
	}
	return f.writer
}

// Brake returns the backpressure signal that makes connections delay large reads while the disk is far behind.
// Without a data folder, it never delays them.
func (f *Folder) Brake() *disk.Brake {
	if f == nil {
		return new(disk.Brake)
	}
	return &f.brake
}

// Status holds the counters of a data folder. They count from the start of the node.
type Status struct {
	// Log is the status of the log's files. Values is the status of the files of kept values.
	Log    disk.Status
	Values segment.SaverStatus
	// Restored is the number of messages restored at startup.
	Restored uint64
	// DamagedBytes and MissingSegments count the damage found at startup and since then.
	DamagedBytes    int64
	MissingSegments int
	// Pages is the number of pages that were read from disk.
	Pages uint64
	// BacklogBytes is the size of the messages in the log that the writer has not yet taken.
	BacklogBytes int
	// Skipped is the number of messages that were evicted from the log before the writer took them.
	Skipped uint64
	// Space is the result of the last MeasureSpace.
	Space disk.Space
}

// MeasureSpace measures the folder's file system. It may wait, so the event loop must not call it.
func (f *Folder) MeasureSpace(ctx context.Context) {
	if f != nil {
		f.space.Measure(ctx)
	}
}

// Status returns the folder's counters, or nil if there is no data folder.
func (f *Folder) Status() *Status {
	if f == nil {
		return nil
	}
	log := f.writer.Status()
	return &Status{
		Log: log, Values: f.writer.ValueStatus(), Restored: f.found.Restored,
		DamagedBytes: f.found.DamagedBytes + log.DamagedBytes, MissingSegments: f.found.MissingSegments + log.MissingSegments,
		Pages: f.pages, BacklogBytes: f.unsaved.Backlog(), Skipped: f.unsaved.Skipped(), Space: f.space.Last(),
	}
}

// Failure returns the error that currently prevents saving, or nil if the disk works.
func (f *Folder) Failure() error {
	if f == nil {
		return nil
	}
	return f.writer.Status().Err
}
