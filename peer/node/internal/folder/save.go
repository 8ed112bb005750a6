package folder

import (
	"context"
	"errors"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/loop"
	"hearsay/peer/internal/shell/sending"
)

// Start starts the writer goroutine, which gets its records from unsaved. Call it before the first turn of the event loop.
func (f *Folder) Start(unsaved sending.Unsaved) {
	if f == nil {
		return
	}
	f.unsaved = unsaved
	f.shell.Go(f.runWriter)
}

// runWriter saves records until the event loop has ended. It then saves the remaining records, and unlocks the folder.
func (f *Folder) runWriter() {
	defer f.dir.Close()
	defer f.fetcher.Close()
	drain := func() (more bool) {
		f.shell.AfterEnd(func() { more = f.unsaved.Save() })
		return more
	}
	drainValues := func() (more bool) {
		f.shell.AfterEnd(func() { more = f.saveValues(true) })
		return more
	}
	f.writer.Run(f.shell.Done(), drain, drainValues, loop.ErrClosed)
}

// LastSyncError returns the error of the final sync, or nil. Call it after the event loop has stopped.
func (f *Folder) LastSyncError() error {
	if f == nil || f.writer.Err() == nil {
		return nil
	}
	return sending.NotSaved(f.writer.Err())
}

// Save passes new records and values to the writer. The event loop calls it in each turn, after sending new messages to the
// links and before delivering them to local readers.
func (f *Folder) Save() {
	if f == nil {
		return
	}
	f.unsaved.Save()
	f.setBrake()
	f.saveValues(false)
	f.answerValueWaiters()
	if audit := &f.shell.Mesh.Log().Saving().Audit; audit.Due() {
		f.writer.Audit(audit)
	}
	if f.unsaved.Skipped() > f.warnedSkipped {
		f.warnedSkipped = f.unsaved.Skipped()
		f.shell.Warn(f.whyUnsaved(), "messages", f.warnedSkipped)
	}
	if ahead := f.shell.Clock.WallAhead(); ahead != f.wallAhead {
		f.wallAhead = ahead
		f.writer.FollowClock(ahead)
	}
	if f.cfg.Synced != nil {
		f.cfg.Synced(f.writer.Synced()...)
	}
}

// whyUnsaved returns the warning to log about messages that were evicted before they were saved.
func (f *Folder) whyUnsaved() string {
	before := f.warnedNoRoom
	f.warnedNoRoom = f.shell.NoRoom()
	if f.warnedNoRoom > before {
		return "old messages arrived late, and this peer has not saved them, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "messages left the log before they were written to disk, so this peer has not saved them: the disk fails, or is too slow for this traffic"
}

// TraceSyncs finds the traced messages that this peer has published among events, and registers them with the disk writer.
// The writer later reports when each was synced, for its trace.
func (f *Folder) TraceSyncs(events []plumtree.Event) {
	if f == nil {
		return
	}
	for i := range events {
		if e := &events[i]; e.Kind == plumtree.Published && e.Origin == f.shell.Mesh.Self() {
			later := f.shell.Mesh.Next() - 1 - e.Seq
			f.writer.Trace(e, f.shell.Mesh.Published()-later)
		}
	}
}

// Connections delay large reads while the unsaved messages exceed 1/brakeShare of Config.MemoryBytes, so that the disk can catch up.
const brakeShare = 16

func (f *Folder) setBrake() {
	if f.unsaved.Unsaved() <= f.cfg.MemoryBytes/brakeShare {
		f.brake.Set(false, 0)
		return
	}
	status := f.writer.Status()
	f.brake.Set(status.Err == nil, status.Syncs)
}

// Sync blocks until the given messages are synced, together with all records that the writer already had. f must not be nil.
func (f *Folder) Sync(ctx context.Context, messages []outbox.Span) error {
	err := f.writer.Wait(ctx, messages)
	if err == nil || errors.Is(err, loop.ErrClosed) || err == context.Cause(ctx) {
		return err
	}
	return sending.NotSaved(err)
}
